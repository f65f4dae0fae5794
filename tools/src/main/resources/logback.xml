<?xml version="1.0" encoding="UTF-8"?>
<!-- The log of the command line: only what is wrong, on standard error, for standard output carries
     results. 'tideline server' replaces it by the node's own configuration. -->
<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder class="ch.qos.logback.core.encoder.LayoutWrappingEncoder">
      <layout class="io.tideline.server.text.EscapingLogLayout">
        <pattern>%d{HH:mm:ss.SSS} %-5level %logger{24} - %msg%n</pattern>
      </layout>
    </encoder>
  </appender>
  <!-- Bolt, the transport of JRaft, warns of every port it opens and closes. -->
  <logger name="com.alipay" level="${tideline.commands.log.level:-ERROR}"/>
  <!-- Netty warns on a machine without a network card, though it needs none. -->
  <logger name="io.netty.util.internal.MacAddressUtil" level="OFF"/>
  <!-- gRPC warns of an unknown host at each attempt; the command's error names it once. -->
  <logger name="io.grpc.internal.ManagedChannelImpl" level="${tideline.commands.log.level:-ERROR}"/>
  <root level="${tideline.commands.log.level:-WARN}">
    <appender-ref ref="stderr"/>
  </root>
</configuration>
