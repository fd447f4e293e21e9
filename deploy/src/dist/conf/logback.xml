<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>

  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <charset>UTF-8</charset>
      <!-- Messages and exceptions can contain text from peers. Control characters are replaced, every line of a stack trace is
           indented so that it cannot pass for a log entry, and both are truncated. Long lines of a stack trace are wrapped, because the
           journal would split them without the indentation. -->
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level %logger{0} %replace(%.-4000msg){'[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]','?'}%replace(%replace(%.-32000ex){'[\p{Cc}\p{Cf}\p{Zl}\p{Zp}&amp;&amp;[^\n\t]]','?'}){'([^\n]{1,4000})\n?|\n','&#10; $1'}%nopex%n</pattern>
    </encoder>
  </appender>

  <!-- The level of org.trestle is log.level in trestle.conf. -->
  <logger name="org.trestle" level="INFO"/>
  <!-- Trestle logs the same events as the Raft library, with more context. -->
  <logger name="io.atomix" level="ERROR"/>
  <!-- Unauthenticated clients can trigger unlimited warnings in the SSH library. Trestle logs rejected logins itself. -->
  <logger name="org.apache.sshd" level="ERROR"/>
  <!-- The node reports an unavailable database itself, once. -->
  <logger name="com.zaxxer.hikari" level="ERROR"/>
  <logger name="software.amazon.awssdk" level="ERROR"/>
  <root level="WARN">
    <appender-ref ref="console"/>
  </root>
</configuration>
