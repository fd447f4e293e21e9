package org.trestle.feature.calls.live;

import java.io.DataInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.feature.calls.space.MeetingSpace;

/**
 * The replicated record of the call that is running in a space. It also assigns the call to exactly one call bridge.
 *
 * @param id a UUID that stays the same when the call moves to another bridge
 * @param space the ID of the space
 * @param bridge the domain of the call bridge that hosts the call
 * @param lastUsed when the participants last changed, or someone was admitted to the empty call
 * @param locked whether only the owner and the accounts in {@code presentAtLock} are admitted
 * @param peak the highest number of simultaneous participants
 * @param members the participants, as the bridge last reported them
 * @param removed the accounts that the owner has removed, which are not admitted again; the oldest is first
 * @param presentAtLock the accounts that were in the call when it was locked; empty if it is not locked.
 *     {@code members} cannot serve this purpose, because it is incomplete while the participants rejoin after a
 *     failure.
 * @param seating the admissions, which are absent in old rows
 * @param site the site label of the bridge, which is still needed when that bridge is lost; empty if it has none
 * @param lastSeen the last sign of life, which is the last field of the encoding
 */
public record LiveCall(
        String id,
        String space,
        String bridge,
        Instant started,
        Instant lastUsed,
        boolean locked,
        int peak,
        List<Member> members,
        List<String> removed,
        List<String> presentAtLock,
        Seating seating,
        String site,
        SignOfLife lastSeen) {
    /** The highest capacity that a bridge may announce. The owner can enter a full call as one more participant. */
    public static final int MAX_MEMBERS = 100;

    private static final int MAX_REMOVED = 100;
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /**
     * A participant.
     *
     * @param account the bare JID
     * @param name the display name that the participant chose
     * @param connection its connection to the call
     */
    public record Member(String account, String name, boolean owner, Connection connection) {

        /** Returns whether both are reports of one participant. Without nicknames, only the accounts can be compared. */
        boolean isSameAs(Member other) {
            return account.equals(other.account)
                    && (!connection.isReported()
                            || !other.connection.isReported()
                            || connection.nickname().equals(other.connection.nickname()));
        }

        private Member with(Connection value) {
            return new Member(account, name, owner, value);
        }
    }

    /**
     * One uninterrupted stay of a participant in the call. These values are absent in old rows.
     *
     * @param nickname the nickname of the participant's seat; empty if the bridge has not reported it
     * @param joined when the bridge first reported the participant; {@link #withMembers} sets it
     * @param audio whether the microphone is on
     * @param video whether the participant sends video
     */
    public record Connection(String nickname, Instant joined, boolean audio, boolean video) {
        static final Connection UNKNOWN = new Connection("", Instant.EPOCH, false, false);

        /** Returns whether the nickname and the state of the media are known. */
        public boolean isReported() {
            return !nickname.isEmpty();
        }

        private Connection since(Instant time) {
            return new Connection(nickname, time, audio, video);
        }
    }

    /**
     * The latest evidence that somebody was in the call. The records of an interrupted call end at its time.
     *
     * @param lost whether the call has been interrupted since, and nobody has returned
     */
    public record SignOfLife(Instant time, boolean lost) {
        static SignOfLife at(Instant time) {
            return new SignOfLife(time, false);
        }

        boolean isOlderThan(Duration age, Instant now) {
            return time.plus(age).isBefore(now);
        }
    }

    public LiveCall {
        members = List.copyOf(members);
        removed = List.copyOf(removed);
        presentAtLock = List.copyOf(presentAtLock);
    }

    /** Returns the JID at which the participants reach the call. */
    public String jid() {
        return id + "@" + bridge;
    }

    public boolean hasMember(String account) {
        return members.stream().anyMatch(member -> member.account().equals(account));
    }

    public LiveCall withLocked(boolean value) {
        if (value == locked) {
            return this;
        }
        List<String> present = value ? withAccountsOf(members) : List.of();
        return new LiveCall(
                id, space, bridge, started, lastUsed, value, peak, members, removed, present, seating, site, lastSeen);
    }

    /**
     * Returns whether a former participant may rejoin: either the call is not locked, or the account was in the call
     * when it was locked.
     */
    public boolean admitsReturnOf(String account) {
        return !locked || presentAtLock.contains(account);
    }

    private List<String> withAccountsOf(List<Member> present) {
        return Stream.concat(presentAtLock.stream(), present.stream().map(Member::account))
                .distinct()
                .limit(MAX_MEMBERS + 1)
                .toList();
    }

    /** Returns the ID of a participant, which stays the same while it keeps its seat. */
    public String participantId(Member member) {
        Connection connection = member.connection();
        return derivedId(
                connection.isReported() ? connection.nickname() : member.account() + " " + connection.joined());
    }

    /** Returns the ID of a participant's present stay in the call. A participant who drops out and returns gets a new one. */
    public String connectionId(Member member) {
        return derivedId(participantId(member) + " " + member.connection().joined());
    }

    private String derivedId(String part) {
        return UUID.nameUUIDFromBytes((id + " " + part).getBytes(StandardCharsets.UTF_8))
                .toString();
    }

    /** Returns the present state of a participant from an earlier state of this call, or null if it has left. */
    public @Nullable Member current(Member earlier) {
        return members.stream().filter(earlier::isSameAs).findFirst().orElse(null);
    }

    /** Returns this call with the participants of a report. Those who were not in the call before have joined now. */
    public LiveCall withMembers(List<Member> reported, Instant now) {
        List<Member> unmatched = new ArrayList<>(members);
        List<Member> value = new ArrayList<>();
        for (Member member : reported) {
            Member earlier =
                    unmatched.stream().filter(member::isSameAs).findFirst().orElse(null);
            unmatched.remove(earlier);
            Instant joined = earlier == null
                    ? now.truncatedTo(ChronoUnit.MILLIS)
                    : earlier.connection().joined();
            value.add(member.with(member.connection().since(joined)));
        }
        if (value.equals(members)) {
            return this;
        }
        // If the call is locked, allow all participants in the bridge's report to rejoin later. This covers a
        // participant who entered just before the call was locked, but was reported only afterwards.
        List<String> present = locked ? withAccountsOf(value) : List.of();
        return new LiveCall(
                id,
                space,
                bridge,
                started,
                now,
                locked,
                Math.max(peak, value.size()),
                value,
                removed,
                present,
                seating,
                site,
                SignOfLife.at(now));
    }

    public LiveCall withSeating(Seating value, Instant now) {
        Instant used = value.waiting() == seating.waiting() ? lastUsed : now;
        SignOfLife seen = value.waiting() == seating.waiting() ? lastSeen : SignOfLife.at(now);
        return new LiveCall(
                id, space, bridge, started, used, locked, peak, members, removed, presentAtLock, value, site, seen);
    }

    LiveCall withTimes(Instant used, SignOfLife seen) {
        return new LiveCall(
                id, space, bridge, started, used, locked, peak, members, removed, presentAtLock, seating, site, seen);
    }

    /** Returns whether nobody is in the call or in its waiting room. */
    public boolean isEmpty() {
        return members.isEmpty() && seating.waiting() == 0;
    }

    /** Returns this call after its bridge has lost everybody. The seats remain, so that their holders can return. */
    public LiveCall interrupted(Instant now) {
        return withMembers(List.of(), now)
                .withSeating(seating.withSeats(seating.seats(), 0), now)
                .withTimes(now, new SignOfLife(lastSeen.time(), true));
    }

    /** Returns whether newcomers wait until a moderator admits them. */
    public boolean hasWaitingRoom(MeetingSpace ownSpace) {
        return Objects.requireNonNullElse(seating.waitingRoom(), ownSpace.hasWaitingRoom());
    }

    public LiveCall withRemoved(String account) {
        if (removed.contains(account)) {
            return this;
        }
        List<String> more = new ArrayList<>(removed.subList(removed.size() < MAX_REMOVED ? 0 : 1, removed.size()));
        more.add(account);
        return new LiveCall(
                id,
                space,
                bridge,
                started,
                lastUsed,
                locked,
                peak,
                members,
                more,
                presentAtLock,
                seating,
                site,
                lastSeen);
    }

    LiveCall hostedBy(AvailableCallBridge host, Instant now) {
        return new LiveCall(
                id,
                space,
                host.domain(),
                started,
                now,
                locked,
                peak,
                members,
                removed,
                presentAtLock,
                seating,
                host.site(),
                lastSeen);
    }

    byte[] encode() {
        return FORMAT.write(out -> {
            out.writeUTF(id);
            out.writeUTF(space);
            out.writeUTF(bridge);
            out.writeLong(started.toEpochMilli());
            out.writeLong(lastUsed.toEpochMilli());
            out.writeBoolean(locked);
            out.writeInt(peak);
            out.writeInt(members.size());
            for (Member member : members) {
                out.writeUTF(member.account());
                out.writeUTF(member.name());
                out.writeBoolean(member.owner());
            }
            for (List<String> accounts : List.of(removed, presentAtLock)) {
                out.writeInt(accounts.size());
                for (String account : accounts) {
                    out.writeUTF(account);
                }
            }
            seating.write(out);
            out.writeUTF(site);
            for (Member member : members) {
                Connection connection = member.connection();
                out.writeUTF(connection.nickname());
                out.writeLong(connection.joined().toEpochMilli());
                out.writeBoolean(connection.audio());
                out.writeBoolean(connection.video());
            }
            seating.kept().write(out);
            out.writeLong(lastSeen.time().toEpochMilli());
            out.writeBoolean(lastSeen.lost());
        });
    }

    static LiveCall decode(byte[] row) {
        return FORMAT.read(
                row,
                in -> new LiveCall(
                                in.readUTF(),
                                in.readUTF(),
                                in.readUTF(),
                                Instant.ofEpochMilli(in.readLong()),
                                Instant.ofEpochMilli(in.readLong()),
                                in.readBoolean(),
                                in.readInt(),
                                list(
                                        in,
                                        each -> new Member(
                                                each.readUTF(),
                                                each.readUTF(),
                                                each.readBoolean(),
                                                Connection.UNKNOWN)),
                                list(in, each -> each.readUTF()),
                                list(in, each -> each.readUTF()),
                                in.available() == 0 ? Seating.UNKNOWN : Seating.read(in),
                                in.available() == 0 ? "" : in.readUTF(),
                                SignOfLife.at(Instant.EPOCH))
                        .withTrailingFieldsFrom(in));
    }

    private LiveCall withTrailingFieldsFrom(DataInputStream in) throws IOException {
        List<Member> complete = new ArrayList<>();
        for (Member member : members) {
            complete.add(member.with(
                    in.available() == 0
                            ? Connection.UNKNOWN.since(started)
                            : new Connection(
                                    in.readUTF(),
                                    Instant.ofEpochMilli(in.readLong()),
                                    in.readBoolean(),
                                    in.readBoolean())));
        }
        return new LiveCall(
                id,
                space,
                bridge,
                started,
                lastUsed,
                locked,
                peak,
                complete,
                removed,
                presentAtLock,
                seating.withKept(KeptGrants.read(in)),
                site,
                in.available() == 0
                        ? SignOfLife.at(lastUsed)
                        : new SignOfLife(Instant.ofEpochMilli(in.readLong()), in.readBoolean()));
    }

    static <T> List<T> list(DataInputStream in, VersionedEncoding.Reader<T> element) throws IOException {
        List<T> all = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            all.add(element.read(in));
        }
        return all;
    }
}
