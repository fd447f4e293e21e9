package org.trestle.feature.muc;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.budget.Priority;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.Precondition;
import org.trestle.cluster.api.ReadSet;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.OptimisticUpdate;
import org.trestle.feature.muc.maintenance.RoomCleanup;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.LiveRoom;
import org.trestle.feature.muc.model.MucElements;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.OccupantSnapshot;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.model.RoomEvent;
import org.trestle.feature.muc.model.RoomEvent.GroupMessage;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.feature.muc.model.RoomListener;
import org.trestle.feature.muc.model.RoomRules;
import org.trestle.feature.muc.protocol.RoomExtension;
import org.trestle.feature.muc.protocol.RoomPresenceHandler;
import org.trestle.feature.muc.store.BatchedRoomDeleter;
import org.trestle.feature.muc.store.QuotaCheckingRoomWriter;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.xmpp.endpoint.ConnectedPeer;

/** The API through which other features read rooms and act as the room service. Thread-safe. */
public final class Rooms {
    /**
     * The name prefix of tables whose rows belong to a room. A key is the room JID, optionally followed by a slash and
     * a suffix. The rows are deleted together with the room.
     */
    public static final String TABLE_PREFIX = RoomStore.TABLE_PREFIX;

    private static final Duration RETRY_DELAY = Duration.ofSeconds(3);

    /** The outcome of a change that another feature commits through {@link Rooms#commit(Change)}. */
    public enum Result {
        APPLIED,
        /** A concurrent change was committed first, so the caller must compute its change again. */
        CONFLICT,
        /**
         * The change was refused, because it would exceed the memory limit of the room or a memory limit that the room
         * shares with other rooms.
         */
        REFUSED
    }

    private final QuotaCheckingRoomWriter writer;
    private final RoomStore store;
    private final RoomPresenceHandler presenceHandler;
    private final List<RoomExtension> extensions;
    private final RoomCleanup cleanup;
    private final Timers timers;
    private final BackgroundTaskHealth destruction;

    Rooms(
            QuotaCheckingRoomWriter writer,
            RoomStore store,
            RoomPresenceHandler presenceHandler,
            List<RoomExtension> extensions,
            RoomCleanup cleanup,
            Timers timers,
            BackgroundTaskHealth destruction) {
        this.writer = writer;
        this.store = store;
        this.presenceHandler = presenceHandler;
        this.extensions = extensions;
        this.cleanup = cleanup;
        this.timers = timers;
        this.destruction = destruction;
    }

    /**
     * Sets the function that returns the special room rules for a domain, such as those of Jitsi meetings. The function
     * returns null if no feature provides rooms on that domain.
     */
    public void rules(Function<String, @Nullable RoomRules> byDomain) {
        store.rules(byDomain);
    }

    public void listen(RoomListener listener) {
        store.listen(listener);
    }

    public void extend(RoomExtension extension) {
        extensions.add(extension);
    }

    // Methods that read the state of rooms.

    public boolean exists(BareJid room) {
        boolean exists = store.at(room).untrackedRoom() != null;
        ReadSet.require(
                exists
                        ? new Precondition.Exists(Room.TABLE, room.toString())
                        : new Precondition.Version(Room.TABLE, room.toString(), Change.ABSENT));
        return exists;
    }

    /**
     * Returns one occupant per nickname, in join order, or an empty list if the room does not exist. If several
     * sessions share a nickname, the one whose presence the others see is returned.
     */
    public List<Occupant> occupants(BareJid room) {
        return store.at(room).primaryOccupants();
    }

    /** Returns the occupant with this nickname, or null. Unlike {@link #occupants}, it becomes a decision's precondition. */
    public @Nullable Occupant occupantNamed(BareJid room, String nick) {
        return store.at(room).byNickname(nick);
    }

    /** Returns whether an occupant matches. A decision that finds none depends on all occupants. */
    public boolean hasOccupant(BareJid room, Predicate<Occupant> wanted) {
        OccupantSnapshot occupants = store.at(room).snapshot();
        if (occupants.all().stream().anyMatch(wanted)) {
            return true;
        }
        occupants.requireUnchanged();
        return false;
    }

    /** Returns the occupants of a room, using only the replicated tables. */
    public static List<Occupant> occupants(Tables tables, BareJid room) {
        return sessions(tables, room).stream().filter(Occupant::primary).toList();
    }

    /** Like {@link #occupants(Tables, BareJid)}, but with every session of a shared nickname. */
    public static List<Occupant> sessions(Tables tables, BareJid room) {
        String prefix = room + "/";
        return tables.rows(RoomStore.OCCUPANTS, prefix).stream()
                .map(row -> Occupant.decode(row.key().substring(prefix.length()), row))
                .toList();
    }

    /** Returns the occupant with this session, or null if the session is not in the room. */
    public @Nullable Occupant occupant(BareJid room, String session) {
        return store.at(room).occupantOf(session);
    }

    /** Returns the occupant that has sent a stanza, with its current role, or null if the sender is not in the room. */
    public @Nullable Occupant senderOf(BareJid room, Stanza stanza, ConnectedPeer peer) {
        Occupant sender = occupant(room, store.sessionOf(room, stanza, peer));
        return sender == null ? null : store.rules(room.domain()).withCurrentRole(room, sender);
    }

    /** Returns what the room's rules would add to a user's next presence. Only the node of the user's session knows that. */
    public Payload additionsToPresence(BareJid room, Jid user) {
        return Payload.of(store.rules(room.domain()).presence(room, user, new byte[0]));
    }

    /** Returns the rooms in which the session of a peer has an occupant. */
    public List<BareJid> roomsOf(String session) {
        return store.roomsOf(session).stream().map(LiveRoom::address).toList();
    }

    /** Whether a room treats this message as a request to change its subject (XEP-0045 8.1). */
    public static boolean isSubjectChange(Message message) {
        return message.type() == Message.Type.GROUPCHAT
                && message.to() instanceof BareJid
                && MucElements.isSubject(message);
    }

    /** Returns whether non-members must be admitted before they can join. */
    public boolean isMembersOnly(BareJid room) {
        Room known = store.at(room).room();
        return known != null && known.config().membersOnly();
    }

    public Affiliation affiliation(BareJid room, Jid userJid) {
        Room known = store.at(room).room();
        return known == null ? Affiliation.NONE : known.affiliation(userJid);
    }

    /** Returns the subject, or an empty string if there is none. */
    public String subjectOf(BareJid room) {
        Room known = store.at(room).room();
        Room.Subject subject = known == null ? null : known.subject();
        Element output = subject == null ? null : Payload.of(subject.content()).child("subject", Namespaces.CLIENT);
        return output == null ? "" : output.text();
    }

    /**
     * Returns an ID that is constant for the lifetime of a room and differs for the next room at the same address.
     * Returns null if the room does not exist.
     */
    public @Nullable String identity(BareJid room) {
        Room known = store.at(room).room();
        return known == null ? null : known.identity();
    }

    // Methods that change a room on behalf of the room service. Each returned stage completes when this node has
    // applied the change. Its result is false if the room does not exist.

    /** Broadcasts a notification in the name of an occupant. */
    public CompletionStage<Boolean> broadcast(BareJid room, Occupant userJid, Element content) {
        return change(
                room,
                (live, known, change) ->
                        store.publish(change, live, List.of(RoomEvent.notification(known, userJid, content))));
    }

    /** Changes the subject of a room. */
    public CompletionStage<Boolean> subject(BareJid room, String text) {
        byte[] bytes = RoomPresenceHandler.subject(text);
        long now = timers.now().toEpochMilli();
        return change(room, (live, known, change) -> {
            store.put(change, live, known.with(new Room.Subject("", bytes, now)));
            store.publish(change, live, List.of(new GroupMessage("", "", "", "", "", bytes, now)));
        });
    }

    /** Destroys a room and removes all occupants. {@code alternate} is the alternate room, if any. */
    public CompletionStage<Boolean> destroy(BareJid room, @Nullable String reason, @Nullable BareJid alternate) {
        Element notice = BatchedRoomDeleter.notice(reason, alternate);
        return commit(() -> {
            LiveRoom live = store.at(room);
            Room known = live.room();
            return known == null ? null : presenceHandler.destroy(live, known, notice);
        });
    }

    /**
     * Destroys a room without reporting the result to the caller. If the commit fails, an alarm is raised and the
     * commit is retried. A retry never destroys a newer room that has since been created at the same address. May be
     * called on the thread that applies the log.
     */
    public void destroyInBackground(BareJid room, String reason) {
        String identity = identity(room);
        if (identity != null) {
            timers.after(Duration.ZERO, () -> destroyOrRetry(room, identity, reason));
        }
    }

    private void destroyOrRetry(BareJid room, String identity, String reason) {
        if (!identity.equals(identity(room))) {
            destruction.succeeded();
            return;
        }
        destruction.watch(destroy(room, reason, null)).whenComplete((destroyed, failure) -> {
            if (failure != null) {
                timers.after(RETRY_DELAY, () -> destroyOrRetry(room, identity, reason));
            }
        });
    }

    /** Adds the writes that destroy a room to {@code change}, which the caller commits. */
    public void destroy(Change.Builder change, BareJid room, @Nullable String reason, @Nullable BareJid alternate) {
        LiveRoom live = store.at(room);
        Room known = live.room();
        if (known != null) {
            presenceHandler.destroy(change, live, known, BatchedRoomDeleter.notice(reason, alternate));
        }
    }

    /** Deletes an empty room that its rules no longer keep. May be called on the thread that applies the log. */
    public void deleteIfAbandoned(BareJid room) {
        cleanup.check(room);
    }

    private interface Edit {
        void make(LiveRoom live, Room known, Change.Builder change);
    }

    private CompletionStage<Boolean> change(BareJid room, Edit edit) {
        return commit(() -> {
            LiveRoom live = store.at(room);
            Room known = live.room();
            if (known == null) {
                return null;
            }
            Change.Builder change = Change.of();
            edit.make(live, known, change);
            return change.build();
        });
    }

    private interface Decision {
        @Nullable
        Change decide();
    }

    /** Computes the change from the current state and commits it. Retries after a conflict. */
    private CompletionStage<Boolean> commit(Decision decision) {
        return OptimisticUpdate.retry(
                        number -> {
                            Change change = new ReadSet(number).decide(decision::decide);
                            return change == null ? CompletableFuture.completedFuture(Result.REFUSED) : commit(change);
                        },
                        Result.CONFLICT::equals,
                        () -> new ClusterUnavailableException("the room keeps changing; try again"))
                .thenApply(Result.APPLIED::equals);
    }

    /**
     * Commits a change to tables whose names start with {@link #TABLE_PREFIX}. The memory limits for anonymous users
     * apply to the change, because any participant may have caused it.
     */
    public CompletionStage<Result> commit(Change change) {
        try {
            return writer.admit(change, Priority.ANONYMOUS, null, writer::commit)
                    .thenApply(outcome -> outcome.applied() ? Result.APPLIED : Result.CONFLICT);
        } catch (RoomException noMemory) {
            return CompletableFuture.completedFuture(Result.REFUSED);
        }
    }
}
