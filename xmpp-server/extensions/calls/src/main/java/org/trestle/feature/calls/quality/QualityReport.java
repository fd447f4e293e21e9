package org.trestle.feature.calls.quality;

import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.xml.Element;

/**
 * One validated report of a participant. The counts cover the time since its previous report.
 *
 * @param call the ID of the call
 * @param relay the host and port of the TURN server in use; empty if there is none
 * @param mode the media mode; empty if it was not reported
 * @param lossPercent null if it was not measured, like {@code roundTripMillis}
 * @param received the number of media packets received
 */
public record QualityReport(
        String call,
        MediaTransport transport,
        String relay,
        String mode,
        @Nullable Double lossPercent,
        @Nullable Double roundTripMillis,
        long received,
        long failures,
        long reconnects) {
    private static final Pattern CALL = Pattern.compile("[A-Za-z0-9_-]{1,64}@[^@/]{1,1023}");
    private static final Pattern RELAY = Pattern.compile("[A-Za-z0-9.:\\[\\]_-]{1,255}:\\d{1,5}");
    private static final Pattern MODE = Pattern.compile("[a-z]{1,16}");
    private static final Pattern NUMBER = Pattern.compile("\\d{1,10}(\\.\\d{1,24})?");
    private static final int MAX_ROUND_TRIP_MILLIS = 600_000;
    private static final int MAX_EVENTS = 1000;

    /** @throws IllegalArgumentException with a message for the client, if an attribute is invalid */
    public static QualityReport parse(Element report) {
        String call = text(report, "call", CALL);
        if (call.isEmpty()) {
            throw invalid("call");
        }
        return new QualityReport(
                call.substring(0, call.indexOf('@')),
                Stream.of(MediaTransport.values())
                        .filter(transport -> transport.label().equals(report.attribute("transport")))
                        .findFirst()
                        .orElseThrow(() -> invalid("transport")),
                text(report, "relay", RELAY),
                text(report, "mode", MODE),
                number(report, "loss", 100),
                number(report, "rtt", MAX_ROUND_TRIP_MILLIS),
                count(report, "received", Integer.MAX_VALUE),
                count(report, "failures", MAX_EVENTS),
                count(report, "reconnects", MAX_EVENTS));
    }

    /** Returns whether media has reached the participant since its previous report. */
    boolean hasMedia() {
        return received > 0;
    }

    private static String text(Element report, String name, Pattern format) {
        String value = Objects.requireNonNullElse(report.attribute(name), "");
        if (!value.isEmpty() && !format.matcher(value).matches()) {
            throw invalid(name);
        }
        return value;
    }

    private static @Nullable Double number(Element report, String name, int max) {
        String text = text(report, name, NUMBER);
        if (text.isEmpty()) {
            return null;
        }
        double value = Double.parseDouble(text);
        if (value > max) {
            throw invalid(name);
        }
        return value;
    }

    private static long count(Element report, String name, int max) {
        Double value = number(report, name, max);
        return value == null ? 0 : value.longValue();
    }

    private static IllegalArgumentException invalid(String attribute) {
        return new IllegalArgumentException("the attribute '" + attribute + "' is missing or invalid");
    }
}
