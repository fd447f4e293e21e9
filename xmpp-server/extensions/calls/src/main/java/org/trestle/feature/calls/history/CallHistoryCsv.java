package org.trestle.feature.calls.history;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.trestle.feature.calls.live.CallEvent;

/** Formats records as lines of CSV (RFC 4180) in which a spreadsheet program takes no text for a formula. */
final class CallHistoryCsv {
    /** Without a byte order mark, Excel does not read the file as UTF-8. */
    private static final String BYTE_ORDER_MARK = "\ufeff";

    /**
     * Matches where a formula could begin: at the start of a value, and after the separators at which a program with other
     * regional settings splits a line.
     */
    private static final Pattern FORMULA_START =
            Pattern.compile("(^|[;\\t\\r\\n])(?=[\\s\\p{Z}\\p{Cf}\"]*[-=+@\uff0d\uff1d\uff0b\uff20])");

    private CallHistoryCsv() {}

    static String header(boolean participants) {
        return BYTE_ORDER_MARK + "call,space,name,callId,cdrTag,"
                + (participants
                        ? "participant,callLeg,participantName,account,owner,joined,left,durationSeconds,reason"
                        : "bridge,started,ended,durationSeconds,peakParticipants,reason")
                + "\r\n";
    }

    static String line(CallEvent record) {
        CallEvent.Space space = record.space();
        CallEvent.Participant person = record.participant();
        List<Object> values =
                new ArrayList<>(List.of(record.call(), space.id(), space.name(), space.callId(), space.tag()));
        if (person == null) {
            values.add(record.bridge());
        } else {
            values.addAll(List.of(person.id(), person.connection(), person.name(), person.account(), person.owner()));
        }
        values.addAll(List.of(
                CallEventFields.seconds(record.began()),
                CallEventFields.seconds(record.time()),
                record.durationSeconds()));
        values.addAll(
                person == null
                        ? List.of(record.peak(), record.interrupted() ? CallEvent.INTERRUPTED : "")
                        : List.of(person.reason()));
        return values.stream()
                .map(value -> value instanceof String text ? quoted(text) : value.toString())
                .collect(Collectors.joining(",", "", "\r\n"));
    }

    static String quoted(String text) {
        return '"' + FORMULA_START.matcher(text).replaceAll("$1'").replace("\"", "\"\"") + '"';
    }
}
