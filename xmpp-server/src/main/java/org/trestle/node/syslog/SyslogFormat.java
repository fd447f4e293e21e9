package org.trestle.node.syslog;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Formats log lines according to RFC 5424: {@code <30>1 2026-11-21T15:30:00Z xmpp1 trestle 4711 Liveness - serving}.
 */
final class SyslogFormat {
    private static final int DAEMON = 3 << 3;

    /** The message size in bytes that every receiver should accept (section 6.1). */
    private static final int LONGEST = 2048;

    private static final int HOST = 255;
    private static final int MESSAGE_ID = 32;

    private final String host;
    private final long process;

    SyslogFormat(String host, long process) {
        this.host = word(host, HOST);
        this.process = process;
    }

    byte[] bytes(LogLine line) {
        String text = "<" + (DAEMON | severity(line.level())) + ">1 " + line.at() + " " + host + " trestle " + process
                + " " + word(line.source(), MESSAGE_ID) + " - " + line.message();
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        int end = Math.min(bytes.length, LONGEST);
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
    private static String word(String text, int most) {
        String plain = text.replaceAll("[^!-~]", "");
        return plain.isEmpty() ? "-" : plain.substring(0, Math.min(plain.length(), most));
    }
}
