package org.trestle.operations.syslog;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.trestle.runtime.logs.LogLine;

/**
 * Formats log lines according to RFC 5424: {@code <30>1 2026-11-21T15:30:00Z xmpp1 trestle 4711 Liveness - serving}.
 */
final class SyslogFormat {
    private static final int DAEMON = 3 << 3;

    /** The message size in bytes that every receiver should accept (section 6.1). */
    private static final int MAX_MESSAGE_BYTES = 2048;

    /** The byte order mark, which declares that a syslog message is encoded in UTF-8 (RFC 5424 section 6.4). */
    private static final char BYTE_ORDER_MARK = '\uFEFF';

    private static final int MAX_HOST_CHARS = 255;
    private static final int MAX_MESSAGE_ID_CHARS = 32;

    private final String host;
    private final long process;

    SyslogFormat(String host, long process) {
        this.host = headerField(host, MAX_HOST_CHARS);
        this.process = process;
    }

    byte[] bytes(LogLine line) {
        String text = "<" + (DAEMON | severity(line.level())) + ">1 " + line.at() + " " + host + " trestle " + process
                + " " + headerField(line.source(), MAX_MESSAGE_ID_CHARS) + " - " + BYTE_ORDER_MARK + line.message();
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        int end = Math.min(bytes.length, MAX_MESSAGE_BYTES);
        while (end < bytes.length && (bytes[end] & 0xc0) == 0x80) { // Do not split a UTF-8 character.
            end--;
        }
        return Arrays.copyOf(bytes, end);
    }

    private static int severity(String level) {
        return switch (level) {
            case "error" -> 3;
            case "warn" -> 4;
            case "info" -> 6;
            default -> 7;
        };
    }

    /** Reduces a header field to printable ASCII without spaces. A dash represents an empty value. */
    private static String headerField(String text, int maxChars) {
        String plain = text.replaceAll("[^!-~]", "");
        return plain.isEmpty() ? "-" : plain.substring(0, Math.min(plain.length(), maxChars));
    }
}
