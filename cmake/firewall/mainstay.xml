<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>Mainstay cluster node</short>
  <description>Heartbeats between the nodes (UDP), and a new node that joins (TCP).</description>
  <port protocol="udp" port="405"/>
  <port protocol="tcp" port="405"/>
</service>
