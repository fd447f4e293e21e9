package org.trestle.runtime.logs;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import java.time.Instant;
import java.util.Locale;
import org.trestle.base.text.TerminalEscaper;

/**
 * One log line. Control characters are replaced, so that untrusted input cannot forge another line.
 *
 * @param source the simple name of the logging class
 */
public record LogLine(Instant at, String level, String source, String message) {
    public static final int MAX_MESSAGE_CHARS = 1000;

    static LogLine of(ILoggingEvent event) {
        IThrowableProxy thrown = event.getThrowableProxy();
        String message = event.getFormattedMessage()
                + (thrown == null ? "" : ": " + thrown.getClassName() + ": " + thrown.getMessage());
        String name = event.getLoggerName();
        return new LogLine(
                Instant.ofEpochMilli(event.getTimeStamp()),
                event.getLevel().toString().toLowerCase(Locale.ROOT),
                name.substring(name.lastIndexOf('.') + 1),
                TerminalEscaper.of(
                        message.length() > MAX_MESSAGE_CHARS
                                ? message.substring(0, MAX_MESSAGE_CHARS) + "…"
                                : message));
    }

    @Override
    public String toString() {
        return at + "  " + level + "  " + source + "  " + message;
    }
}
