package org.trestle.deploy.bench;

import java.util.List;

/** The units of the results to which the published pages refer. A unit identifies its row in a result file. */
public final class ResultUnits {
    public static final String SATURATED = "saturated, CPU µs/message";
    public static final String LIGHT_CPU = "300 messages/s, CPU µs/message";
    public static final String LIGHT_DELAY = "300 messages/s, p99 delay in ms";
    public static final String WAKE_UPS = "300 messages/s, wake-ups per message";
    public static final String MEMORY = "resident memory in MiB";
    public static final String BRIDGE_MESSAGE = "CPU µs/message to a client";
    public static final String BRIDGE_REQUEST = "CPU µs/IQ round trip";
    public static final String THROUGH_CONNECTOR = "through a connector, ";
    public static final String ARRIVAL = "CPU ms/user";
    public static final String REFUSED = "stanzas refused in the first two minutes";
    public static final String FIRST_MINUTE = "first minute after a start, CPU per message relative to the steady cost";
    public static final String SECOND_MINUTE =
            "second minute after a start, CPU per message relative to the steady cost";
    public static final String LIGHT_MEMORY = "300 messages/s, resident memory in MiB";
    public static final String GROWTH = "ten times the size, CPU per message relative to the steady cost";
    public static final String WRITTEN_BYTES = "only archived messages, bytes written per message and node";
    public static final String ROOM_CREATION = "CPU time of creating one relative to joining one";
    public static final String STORM = "seconds until all are back";
    public static final String BRIDGE_PAUSE = "a bridge's pause in seconds";
    public static final String USER_PAUSE = "a user's pause in seconds";
    public static final String GAJIM_PAUSE = "Gajim's pause in seconds";
    public static final String RELATIVE_CPU = "relative CPU time";
    public static final String LOST = "messages lost";
    public static final String REPEATED = "messages repeated";
    public static final String WARM_STORM = "seconds until those of one node are back";
    public static final String LARGE_ROOM = "CPU µs/delivered message";
    public static final String EDGE = "CPU µs/message in the edge";
    public static final String RELAY = "CPU µs/packet";
    public static final String SLOW_FLUSHES = "10 ms on all nodes, flush times added to the median";
    public static final String SLOWER_FLUSHES = "30 ms on all nodes, flush times added to the median";
    public static final String SLOW_FOLLOWER = "30 ms on one follower, flush times added to the median";
    public static final String FLUSH_INCIDENTS = "incidents at 300 messages/s";
    public static final String OVERLOAD_INCIDENTS = "incidents at three times the peak";
    public static final String QUIET_USER = "a quiet user's message, p99 in ms";
    public static final String BRIDGE_PROBE = "a bridge's request, p99 in ms";
    public static final String JOIN_PROBE = "a join, p99 in ms";
    public static final String THROUGHPUT_LOSS = "throughput in % below the peak";
    public static final String MISSING_ALARM = "missing alarms";
    public static final String LOOPS_INCIDENTS = "incidents at 1,500 messages/s after a start";

    private ResultUnits() {}

    /** Returns whether the samples with this unit are added up, because a median would hide a rare event. */
    public static boolean isTotal(String unit) {
        return unit.equals(LOST) || unit.equals(REPEATED);
    }

    /** Returns whether the median of the results with this unit is a whole number. */
    static boolean isCount(String unit) {
        return List.of(REFUSED, MISSING_ALARM).contains(unit) || unit.startsWith("incidents ");
    }
}
