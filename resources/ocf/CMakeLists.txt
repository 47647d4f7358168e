mainstay_plugin(ocf agent_words.cpp ocf.cpp LINK mainstay_plugin_kit)
