<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <appender name="out" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level %logger{24} [%thread] %msg%n</pattern>
    </encoder>
  </appender>
  <logger name="com.tngtech" level="WARN"/>
  <logger name="io.atomix" level="ERROR"/>
  <logger name="org.trestle" level="WARN"/>
  <logger name="org.trestle.cluster.liveness" level="ERROR"/>
  <logger name="org.trestle.cluster.state" level="ERROR"/>
  <root level="WARN">
    <appender-ref ref="out"/>
  </root>
</configuration>
