package org.trestle.operations.diagnostics.alarms.notify;

import java.time.Instant;
import java.util.Locale;
import org.trestle.admin.alarm.Alarm;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.protocol.json.Json;

/**
 * A notification about an alarm.
 *
 * @param node the name of the sending node
 * @param suppressed the number of earlier notifications that later ones have replaced
 */
record AlarmNotification(Event event, String id, Alarm alarm, String node, Instant at, int suppressed) {
    private static final int MAX_SUBJECT_CHARS = 150;

    enum Event {
        BEGAN("ALARM: "),
        ENDED("Over: "),
        TEST("Test: ");

        private final String word;

        Event(String word) {
            this.word = word;
        }
    }

    static AlarmNotification test(String node, Instant at) {
        Alarm none = new Alarm(
                "test", "", "none", "this is a test of the cluster's alarm notifications", "no action is needed");
        return new AlarmNotification(Event.TEST, "test", none, node, at, 0);
    }

    AlarmNotification withSuppressed(int count) {
        return new AlarmNotification(event, id, alarm, node, at, count);
    }

    /** Returns the subject, which is a single line regardless of the alarm's content. */
    String subject() {
        String description = TerminalEscaper.of(alarm.description());
        return "[Trestle] " + event.word
                + (description.length() > MAX_SUBJECT_CHARS
                        ? description.substring(0, MAX_SUBJECT_CHARS) + "…"
                        : description);
    }

    String text() {
        return TerminalEscaper.of(alarm.description()) + "\n\n"
                + (event == Event.BEGAN ? "To do: " + TerminalEscaper.of(alarm.remedy()) + "\n\n" : "") + at
                + ", reported by "
                + node + "\n"
                + (suppressed == 0
                        ? ""
                        : suppressed
                                + " more notifications were suppressed; \"xmpp alarms\" shows all "
                                + "active alarms\n");
    }

    byte[] json() {
        return Json.bytes(json -> {
            json.writeStartObject();
            json.writeStringProperty("event", event.name().toLowerCase(Locale.ROOT));
            json.writeStringProperty("id", id);
            json.writeStringProperty("type", alarm.type());
            json.writeStringProperty("about", alarm.about());
            json.writeStringProperty("failureReason", alarm.reason());
            json.writeStringProperty("words", alarm.description());
            json.writeStringProperty("cure", alarm.remedy());
            json.writeStringProperty("text", subject()); // Chat services display the "text" field as the message.
            json.writeStringProperty("node", node);
            json.writeStringProperty("at", at.toString());
            json.writeNumberProperty("heldBack", suppressed);
            json.writeEndObject();
        });
    }
}
