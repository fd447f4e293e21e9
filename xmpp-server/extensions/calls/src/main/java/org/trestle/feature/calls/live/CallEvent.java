package org.trestle.feature.calls.live;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.feature.calls.space.MeetingSpace;
import org.trestle.feature.calls.space.MeetingSpaceField;

/**
 * The start or end of a call, or of a participant's stay in it. The events of the two ends are complete records.
 *
 * @param call the ID of the call
 * @param began when the call or the stay began
 * @param peak the highest number of simultaneous participants so far
 * @param participant null for an event of the whole call
 * @param interrupted whether a failure has ended the call or the stay, so that the time is its last sign of life
 */
public record CallEvent(
        Type type,
        Instant time,
        String call,
        Space space,
        String bridge,
        Instant began,
        int peak,
        @Nullable Participant participant,
        boolean interrupted) {
    public static final String INTERRUPTED = "interrupted";

    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** The names are part of the encoding. */
    public enum Type {
        CALL_STARTED("callStarted"),
        CALL_ENDED("callEnded"),
        PARTICIPANT_JOINED("participantJoined"),
        PARTICIPANT_LEFT("participantLeft");

        private final String jsonName;

        Type(String jsonName) {
            this.jsonName = jsonName;
        }

        public String jsonName() {
            return jsonName;
        }
    }

    /** The space of a call. A value that the space does not have is empty. */
    public record Space(String id, String name, String callId, String tag) {
        static Space of(MeetingSpace space) {
            return new Space(
                    space.id(),
                    space.displayName(),
                    space.values().getOrDefault(MeetingSpaceField.CALL_ID, ""),
                    space.values().getOrDefault(MeetingSpaceField.CDR_TAG, ""));
        }

        void write(DataOutputStream out) throws IOException {
            for (String text : List.of(id, name, callId, tag)) {
                out.writeUTF(text);
            }
        }

        static Space read(DataInputStream in) throws IOException {
            return new Space(in.readUTF(), in.readUTF(), in.readUTF(), in.readUTF());
        }
    }

    /**
     * @param id see {@link LiveCall#participantId}
     * @param connection see {@link LiveCall#connectionId}
     * @param reason why the stay has ended; empty at its start
     */
    public record Participant(
            String id, String connection, String account, String name, boolean owner, String reason) {}

    /** Returns the ID by which a receiver recognizes a duplicate. */
    public String id() {
        String subject = participant == null ? call : participant.connection();
        return UUID.nameUUIDFromBytes((type + " " + subject).getBytes(StandardCharsets.UTF_8))
                .toString();
    }

    public boolean isEnd() {
        return type == Type.CALL_ENDED || type == Type.PARTICIPANT_LEFT;
    }

    public long durationSeconds() {
        return Math.max(0, Duration.between(began, time).toSeconds());
    }

    public byte[] encode() {
        return FORMAT.write(out -> {
            out.writeUTF(type.name());
            out.writeLong(time.toEpochMilli());
            out.writeUTF(call);
            space.write(out);
            out.writeUTF(bridge);
            out.writeLong(began.toEpochMilli());
            out.writeInt(peak);
            out.writeBoolean(participant != null);
            if (participant != null) {
                out.writeUTF(participant.id());
                out.writeUTF(participant.connection());
                out.writeUTF(participant.account());
                out.writeUTF(participant.name());
                out.writeBoolean(participant.owner());
                out.writeUTF(participant.reason());
            }
            if (interrupted) {
                out.writeBoolean(true);
            }
        });
    }

    public static CallEvent decode(byte[] value) {
        return FORMAT.read(
                value,
                in -> new CallEvent(
                        Type.valueOf(in.readUTF()),
                        Instant.ofEpochMilli(in.readLong()),
                        in.readUTF(),
                        Space.read(in),
                        in.readUTF(),
                        Instant.ofEpochMilli(in.readLong()),
                        in.readInt(),
                        in.readBoolean()
                                ? new Participant(
                                        in.readUTF(),
                                        in.readUTF(),
                                        in.readUTF(),
                                        in.readUTF(),
                                        in.readBoolean(),
                                        in.readUTF())
                                : null,
                        in.available() > 0 && in.readBoolean()));
    }

    /** Returns this event for a reader who may not see these call IDs. */
    public CallEvent without(List<String> callIds) {
        Space shown = new Space(
                space.id(),
                MeetingSpace.mask(callIds, space.name()),
                callIds.contains(space.callId()) ? "" : space.callId(),
                MeetingSpace.mask(callIds, space.tag()));
        return new CallEvent(type, time, call, shown, bridge, began, peak, participant, interrupted);
    }
}
