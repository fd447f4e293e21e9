package org.trestle.operations.diagnostics.alarms.notify;

import java.util.List;
import org.trestle.admin.alarm.Alarm;
import org.trestle.cluster.api.Row;
import org.trestle.runtime.query.StringRowJsonCodec;

/**
 * The replicated record of an alarm about which the operator is notified. It is deleted only when the alarm's end has
 * been delivered, so no other node can report a new beginning before that.
 *
 * @param owner the ID of the only node that sends notifications about the alarm
 */
record ReportedAlarm(String owner, Alarm alarm, Phase phase) {
    /** The names are stored. */
    enum Phase {
        SENDING_BEGIN,
        DELIVERED,
        SENDING_END
    }

    byte[] encode() {
        return StringRowJsonCodec.encode(List.of(List.of(
                owner,
                alarm.type(),
                alarm.about(),
                alarm.reason(),
                alarm.description(),
                alarm.remedy(),
                phase.name())));
    }

    /** Old rows have no phase. */
    static ReportedAlarm decode(Row row) {
        List<String> texts = StringRowJsonCodec.decode(row.value()).get(0);
        return new ReportedAlarm(
                texts.get(0),
                new Alarm(texts.get(1), texts.get(2), texts.get(3), texts.get(4), texts.get(5)),
                texts.size() > 6 ? Phase.valueOf(texts.get(6)) : Phase.DELIVERED);
    }
}
