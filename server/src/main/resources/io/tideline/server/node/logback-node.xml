<!--
  Log of a node, on standard output: one event a line, UTC, thread and source named. Give another file
  with -Dlogback.configurationFile=FILE (TIDELINE_JAVA_OPTS).
-->
<configuration>
  <conversionRule conversionWord="trace" class="io.tideline.server.trace.TraceConverter"/>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <filter class="io.tideline.server.node.RoutineRaftEvents"/>
    <encoder class="ch.qos.logback.core.encoder.LayoutWrappingEncoder">
      <layout class="io.tideline.server.text.EscapingLogLayout">
        <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSS'Z',UTC} %-5level [%thread] %logger{0}: %msg%trace%n</pattern>
      </layout>
    </encoder>
  </appender>
  <!-- JRaft tells every step of every group at INFO; what matters to an operator is logged by us. -->
  <logger name="com.alipay.sofa" level="WARN"/>
  <!-- Bolt, JRaft's transport, tells its ordinary start and stop as warnings. -->
  <logger name="com.alipay.sofa.common.log" level="ERROR"/>
  <!-- Each group tells of a member that is away again and again; ours (PeerLink) tells once for all. -->
  <logger name="com.alipay.sofa.jraft.core.Replicator" level="ERROR"/>
  <logger name="com.alipay.sofa.jraft.core.ReplicatorGroupImpl" level="OFF"/>
  <!-- JRaft's generated code is older than our protobuf: it says so once per class, and works. -->
  <logger name="com.google.protobuf" level="ERROR"/>
  <!-- Lucene advises an incubating module for the search of vectors, of which we have none. -->
  <logger name="org.apache.lucene.internal.vectorization" level="ERROR"/>
  <logger name="io.netty" level="WARN"/>
  <logger name="io.grpc" level="WARN"/>
  <!-- This warns of each stream that a caller breaks, with a stack trace: any stranger could fill the log. -->
  <logger name="io.grpc.netty.NettyServerHandler" level="ERROR"/>
  <logger name="org.apache.hc" level="WARN"/>
  <logger name="org.eclipse.jetty" level="WARN"/>
  <!-- These warn of each bad Host header: any stranger could fill the log. -->
  <logger name="org.eclipse.jetty.http.HttpParser" level="ERROR"/>
  <logger name="org.eclipse.jetty.util.HostPort" level="ERROR"/>
  <root level="INFO">
    <appender-ref ref="console"/>
  </root>
</configuration>
