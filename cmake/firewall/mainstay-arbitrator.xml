<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>Mainstay arbitrator</short>
  <description>The nodes of a cluster ask which half may go on.</description>
  <port protocol="udp" port="5406"/>
</service>
