package org.trestle.feature.calls.live;

import java.io.DataInputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Precondition;
import org.trestle.cluster.api.ReadSet;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.calls.space.MeetingSpace;
import org.trestle.feature.calls.space.MeetingSpaceStore;

/**
 * The events that have not been moved to the store yet. An event is committed together with the change of the call that
 * causes it, so no failure loses or repeats one, and a call does not depend on the store. Stateless and thread-safe.
 */
public final class CallEventQueue {
    public static final String TABLE = "call-events";

    /** Describes the space of each live call, in case the space is deleted before the call has ended. */
    public static final String SPACES_TABLE = "call-event-spaces";

    public static final String TOTALS_TABLE = "call-totals";

    /** Further events are dropped. The queue grows only while the store refuses writes, which raises an alarm. */
    public static final int MAX_EVENTS = 10_000;

    /** Bounds the size of the queue. Only a faulty bridge reports a longer name or account. */
    private static final int MAX_TEXT_CODE_POINTS = 200;

    private static final String LAST_DROP = "last-dropped-event";
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    private final Tables tables;
    private final MeetingSpaceStore spaces;

    CallEventQueue(Tables tables, MeetingSpaceStore spaces) {
        this.tables = tables;
        this.spaces = spaces;
    }

    /** Returns the rows of the oldest events, in the order in which these happened. */
    public static List<Row> oldest(Tables tables, int max) {
        return tables.rows(TABLE).stream()
                .sorted(Comparator.comparingLong(Row::version))
                .limit(max)
                .toList();
    }

    /** Returns the time of the latest event that the full queue has dropped, or -1. */
    public static long lastDropMillis(Tables tables) {
        Row row = tables.get(TOTALS_TABLE, LAST_DROP);
        return row == null ? -1 : FORMAT.read(row.value(), DataInputStream::readLong);
    }

    /** Adds the events between two states of a call to a change. A null state means that the call does not exist. */
    void add(
            Change.Builder change,
            @Nullable LiveCall before,
            @Nullable LiveCall after,
            Instant now,
            boolean interrupted) {
        LiveCall call = Objects.requireNonNull(after == null ? before : after);
        Map<String, LiveCall.Member> earlier = byConnection(before);
        Map<String, LiveCall.Member> later = byConnection(after);
        CallEvent.Space space = describe(call.space());
        List<CallEvent> events = new ArrayList<>();
        if (before == null) {
            change.put(SPACES_TABLE, call.space(), FORMAT.write(space::write));
            events.add(new CallEvent(
                    CallEvent.Type.CALL_STARTED,
                    call.started(),
                    call.id(),
                    space,
                    call.bridge(),
                    call.started(),
                    0,
                    null,
                    false));
        }
        earlier.forEach((connection, member) -> {
            if (!later.containsKey(connection)) {
                events.add(event(
                        CallEvent.Type.PARTICIPANT_LEFT,
                        now,
                        call,
                        space,
                        member,
                        interrupted ? CallEvent.INTERRUPTED : reason(member, after)));
            }
        });
        later.forEach((connection, member) -> {
            if (!earlier.containsKey(connection)) {
                events.add(event(
                        CallEvent.Type.PARTICIPANT_JOINED, member.connection().joined(), call, space, member, ""));
            }
        });
        if (after == null) {
            change.delete(SPACES_TABLE, call.space());
            // An idle call was over when its last participant left, not when its timeout expired.
            Instant end = call.isEmpty() && !interrupted ? call.lastUsed() : now;
            events.add(new CallEvent(
                    CallEvent.Type.CALL_ENDED,
                    end,
                    call.id(),
                    space,
                    call.bridge(),
                    call.started(),
                    call.peak(),
                    null,
                    interrupted));
        }
        int count = Math.min(events.size(), MAX_EVENTS - ReadSet.untracked(() -> tables.size(TABLE)));
        if (count < events.size()) {
            change.put(
                    TOTALS_TABLE,
                    LAST_DROP,
                    FORMAT.write(out -> out.writeLong(
                            Math.max(now.toEpochMilli(), ReadSet.untracked(() -> lastDropMillis(tables))))));
        }
        if (count > 0) {
            ReadSet.require(Precondition.Count.atMost(TABLE, "", MAX_EVENTS - count));
        }
        for (int i = 0; i < count; i++) {
            // The rows of one change have the same version, so their keys keep them in order.
            change.put(
                    TABLE,
                    String.format(
                            Locale.ROOT,
                            "%s/%03d/%s",
                            call.id(),
                            i,
                            events.get(i).id()),
                    events.get(i).encode());
        }
    }

    private static Map<String, LiveCall.Member> byConnection(@Nullable LiveCall call) {
        Map<String, LiveCall.Member> members = new LinkedHashMap<>();
        if (call != null) {
            call.members().forEach(member -> members.put(call.connectionId(member), member));
        }
        return members;
    }

    private static String reason(LiveCall.Member member, @Nullable LiveCall after) {
        if (after == null) {
            return "callEnded";
        }
        if (after.seating().hasSeat(member.connection().nickname())) {
            return "disconnected";
        }
        return after.removed().contains(member.account()) ? "removed" : "left";
    }

    private static CallEvent event(
            CallEvent.Type type,
            Instant time,
            LiveCall call,
            CallEvent.Space space,
            LiveCall.Member member,
            String reason) {
        CallEvent.Participant participant = new CallEvent.Participant(
                call.participantId(member),
                call.connectionId(member),
                shortened(member.account()),
                shortened(member.name()),
                member.owner(),
                reason);
        return new CallEvent(
                type,
                time,
                call.id(),
                space,
                call.bridge(),
                member.connection().joined(),
                call.peak(),
                participant,
                reason.equals(CallEvent.INTERRUPTED));
    }

    /** Returns a name or an account as an event records it. */
    public static String shortened(String text) {
        return text.substring(
                0, text.offsetByCodePoints(0, Math.min(MAX_TEXT_CODE_POINTS, text.codePointCount(0, text.length()))));
    }

    private CallEvent.Space describe(String id) {
        MeetingSpace space = spaces.find(id);
        if (space != null) {
            return CallEvent.Space.of(space);
        }
        Row saved = tables.get(SPACES_TABLE, id);
        return saved == null ? new CallEvent.Space(id, id, "", "") : FORMAT.read(saved.value(), CallEvent.Space::read);
    }
}
