package org.trestle.runtime.logs;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import org.jspecify.annotations.Nullable;
import org.slf4j.helpers.MessageFormatter;

/**
 * A copy of a log event that another thread can write later. Its arguments are strings, because the original objects
 * may change, may belong to an event loop, and may keep much memory reachable.
 *
 * @param bytes an estimate of the heap that the copy needs
 */
record LogEventSnapshot(ILoggingEvent event, long bytes) {
    private static final int EVENT_BYTES = 1024;
    private static final int STACK_FRAME_BYTES = 128;

    /** Must run on the thread that logs, whose name and stack the copy records. */
    static LogEventSnapshot of(ILoggingEvent original, LoggerContext context) {
        LoggingEvent copy = new LoggingEvent();
        copy.setLoggerContext(context);
        copy.setLoggerContextRemoteView(original.getLoggerContextVO());
        copy.setLoggerName(original.getLoggerName());
        copy.setLevel(original.getLevel());
        copy.setInstant(original.getInstant());
        copy.setSequenceNumber(original.getSequenceNumber());
        copy.setThreadName(original.getThreadName());
        copy.setCallerData(original.getCallerData());
        copy.setMDCPropertyMap(original.getMDCPropertyMap());
        copy.setKeyValuePairs(original.getKeyValuePairs());
        copy.setMessage(original.getMessage());
        if (original.getMarkerList() != null) {
            original.getMarkerList().forEach(copy::addMarker);
        }
        if (original.getThrowableProxy() instanceof ThrowableProxy thrown) {
            copy.setThrowableProxy(thrown);
        }
        long bytes = EVENT_BYTES + bytesOf(original.getMessage()) + bytesOf(copy.getThrowableProxy());
        Object[] arguments = original.getArgumentArray();
        if (arguments != null) {
            Object[] texts = new Object[arguments.length];
            for (int i = 0; i < arguments.length; i++) {
                String text = MessageFormatter.basicArrayFormat("{}", new Object[] {arguments[i]});
                texts[i] = text;
                bytes += bytesOf(text);
            }
            copy.setArgumentArray(texts);
        }
        return new LogEventSnapshot(copy, bytes);
    }

    private static long bytesOf(@Nullable String text) {
        return text == null ? 0 : (long) Character.BYTES * text.length();
    }

    private static long bytesOf(@Nullable IThrowableProxy thrown) {
        if (thrown == null) {
            return 0;
        }
        long bytes = bytesOf(thrown.getMessage())
                + (long) STACK_FRAME_BYTES * thrown.getStackTraceElementProxyArray().length;
        if (thrown.getSuppressed() != null) {
            for (IThrowableProxy suppressed : thrown.getSuppressed()) {
                bytes += bytesOf(suppressed);
            }
        }
        return bytes + bytesOf(thrown.getCause());
    }
}
