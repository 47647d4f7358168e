mainstay_library(consensus
  arbiter.cpp
  types.cpp
  entry_log.cpp
  quorum.cpp
  tie.cpp
  voters.cpp
  raft.cpp
  raft_election.cpp
  raft_replication.cpp
  raft_snapshot.cpp
  LINK mainstay_base)
