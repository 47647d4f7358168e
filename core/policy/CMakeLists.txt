mainstay_library(policy
  decide.cpp
  explain.cpp
  forecast.cpp
  forecast_faults.cpp
  forecast_nodes.cpp
  layout.cpp
  next_nodes.cpp
  own_monitor.cpp
  placement.cpp
  plan.cpp
  plan_text.cpp
  protection.cpp
  replaced_links.cpp
  start_in_doubt.cpp
  LINK mainstay_cluster)
