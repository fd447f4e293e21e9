package org.trestle.feature.muc.model;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Precondition;
import org.trestle.cluster.api.ReadSet;
import org.trestle.feature.muc.model.RoomEvent.GroupMessage;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;

/**
 * This node's in-memory view of a room. Written on the thread that applies the log; any thread may read it. Reads of the
 * room and of single occupants are added to the {@link ReadSet} of a decision. For all occupants, a decision uses
 * {@link #snapshot}.
 */
public final class LiveRoom {
    private static final int LARGE_ROOM_OCCUPANTS = 50;
    private static final int MAX_EXPELLED_SESSIONS = 128;

    private record OccupantIndex(Map<String, Occupant> byKey, Map<String, Occupant> bySession) {}

    private record CachedId(String salt, Jid jid, long identity, String id) {}

    private final BareJid address;
    private final Map<String, CachedId> occupantIds = new ConcurrentHashMap<>(2);
    private volatile @Nullable Room room;
    private volatile OccupantIndex occupantIndex = new OccupantIndex(Map.of(), Map.of());
    /** The key suffixes of the history rows, oldest first. */
    private final List<String> historyKeys = new ArrayList<>();

    private int surplus;

    private volatile @Nullable String destroyNotice;

    /**
     * The sessions that were removed from the room and have not asked to join again. Their clients may not have noticed
     * the removal.
     */
    private final Set<String> expelled = ConcurrentHashMap.newKeySet();

    /**
     * The nicknames whose presence has changed from visible to hidden, or the reverse, and whose change has not been
     * broadcast yet.
     */
    private final Set<String> visibilityChanges = ConcurrentHashMap.newKeySet();

    private final OccupantPresenceCache presenceCache = new OccupantPresenceCache();
    private final Map<String, RecentMessages> recentMessages = new ConcurrentHashMap<>(2);

    public LiveRoom(BareJid address) {
        this.address = address;
    }

    public void expel(String session) {
        if (expelled.size() >= MAX_EXPELLED_SESSIONS) {
            expelled.clear();
        }
        expelled.add(session);
    }

    public void admit(String session) {
        expelled.remove(session);
    }

    /**
     * Prunes the set of sessions that were expelled from the room, keeping only those whose peer matches {@code known}. The
     * caller keeps the sessions that this node hosts or holds a replica of, because no other session can send stanzas
     * through this node.
     */
    public void retainExpelled(Predicate<String> known) {
        expelled.removeIf(session -> !known.test(Occupant.peerSessionOf(session)));
    }

    /**
     * Returns the {@code destroy} element if this room has been destroyed, and otherwise null. The element is sent to
     * the occupants that still have to be removed from the room.
     */
    public @Nullable String destroyNotice() {
        return room == null ? destroyNotice : null;
    }

    public void destroyNotice(String xml) {
        destroyNotice = xml;
    }

    public boolean hasExpelled(String session) {
        return expelled.contains(session);
    }

    public BareJid address() {
        return address;
    }

    public FullJid occupantJid(String nick) {
        return address.withResource(nick);
    }

    /** Returns the {@linkplain Room#occupantId occupant ID}, which is cached until the session leaves the room. */
    public String occupantId(Room known, Occupant occupant) {
        CachedId cached = occupantIds.get(occupant.session());
        if (cached == null
                || !cached.jid.equals(occupant.jid())
                || cached.identity != occupant.identity()
                || !cached.salt.equals(known.salt())) {
            cached = new CachedId(known.salt(), occupant.jid(), occupant.identity(), known.occupantId(occupant));
            if (occupantOf(occupant.session()) != null) {
                occupantIds.put(occupant.session(), cached);
            }
        }
        return cached.id;
    }

    /** Returns the stored state of the room, or null if the room does not exist. */
    public @Nullable Room room() {
        Room known = room;
        if (ReadSet.isTracking()) {
            ReadSet.require(new Precondition.Version(
                    Room.TABLE, address.toString(), known == null ? Change.ABSENT : known.version()));
        }
        return known;
    }

    /** Like {@link #room()}, for a decision that remains right if the room changes. */
    public @Nullable Room untrackedRoom() {
        return room;
    }

    public void room(@Nullable Room now) {
        Room before = room;
        room = now;
        if (before != null && now != null && !before.privacy().equals(now.privacy())) {
            primaryOccupants().stream()
                    .filter(each -> before.privacy().broadcastsPresence(each.role()) != isVisible(each))
                    .forEach(this::toggleVisibility);
        }
    }

    /** Returns whether the occupant's presence is broadcast to the other occupants. */
    public boolean isVisible(Occupant user) {
        Room known = room;
        return known == null || known.privacy().broadcastsPresence(user.role());
    }

    private void toggleVisibility(Occupant user) {
        if (!visibilityChanges.remove(user.nick())) {
            visibilityChanges.add(user.nick());
        }
    }

    /** Returns the nicknames with a pending visibility change, in the same order on every node. */
    public List<String> visibilityChanges() {
        return visibilityChanges.isEmpty()
                ? List.of()
                : visibilityChanges.stream().sorted().toList();
    }

    /**
     * Marks the nickname's change between visible and hidden as handled, because its presence is about to be broadcast.
     * Returns whether such a change was pending.
     */
    public boolean clearVisibilityChange(String nick) {
        return visibilityChanges.remove(nick);
    }

    public OccupantPresenceCache presenceCache() {
        return presenceCache;
    }

    /** Returns all sessions, in the order in which they joined. */
    public Collection<Occupant> occupants() {
        return occupantIndex.byKey.values();
    }

    public OccupantSnapshot snapshot() {
        return new OccupantSnapshot(address, occupants());
    }

    /**
     * Returns whether the room is large enough that events which happen at about the same time are delivered in one
     * batch.
     */
    public boolean isLarge() {
        return occupantIndex.byKey.size() >= LARGE_ROOM_OCCUPANTS;
    }

    /** Returns the primary session of each nickname, which is the one that other occupants see. */
    public List<Occupant> primaryOccupants() {
        return occupants().stream().filter(Occupant::primary).toList();
    }

    /** Returns all sessions that share the nickname. */
    public List<Occupant> sessions(String nick) {
        Map<String, Occupant> byKey = occupantIndex.byKey;
        if (ReadSet.isTracking()) {
            recordRead(nick, byKey.get(nick));
            new OccupantSnapshot(address, byKey.values()).requireSameSecondarySessions(nick);
        }
        return byKey.values().stream().filter(each -> each.nick().equals(nick)).toList();
    }

    /** Returns the primary session of the nickname. */
    public @Nullable Occupant byNickname(String nick) {
        Occupant occupant = occupantIndex.byKey.get(nick);
        recordRead(nick, occupant);
        return occupant;
    }

    public @Nullable Occupant occupantOf(String session) {
        Occupant occupant = occupantIndex.bySession.get(session);
        // Only the session itself can join, and its requests are sequential, so its absence needs no precondition.
        if (occupant != null) {
            recordRead(occupant.keySuffix(), occupant);
        }
        return occupant;
    }

    /** Returns the occupants whose stanzas one peer carries. The read is not added to the {@link ReadSet}. */
    public Stream<Occupant> occupantsOfPeer(String peerSession) {
        return occupants().stream().filter(each -> each.belongsTo(peerSession));
    }

    private void recordRead(String keySuffix, @Nullable Occupant occupant) {
        if (ReadSet.isTracking()) {
            ReadSet.require(new Precondition.Version(
                    Occupant.TABLE, address + "/" + keySuffix, occupant == null ? Change.ABSENT : occupant.version()));
        }
    }

    public void put(Occupant occupant) {
        Map<String, Occupant> byKey = new LinkedHashMap<>(occupantIndex.byKey);
        Occupant before = byKey.put(occupant.keySuffix(), occupant);
        if (before != null) {
            presenceCache.invalidate(before.session());
        }
        if (before != null && occupant.primary() && isVisible(before) != isVisible(occupant)) {
            toggleVisibility(occupant);
        }
        occupantIndex(byKey);
    }

    public void remove(String keySuffix) {
        Map<String, Occupant> byKey = new LinkedHashMap<>(occupantIndex.byKey);
        Occupant gone = byKey.remove(keySuffix);
        if (gone != null) {
            presenceCache.invalidate(gone.session());
        }
        occupantIndex(byKey);
    }

    private void occupantIndex(Map<String, Occupant> byKey) {
        Map<String, Occupant> bySession = new LinkedHashMap<>();
        byKey.values().forEach(each -> bySession.put(each.session(), each));
        occupantIndex = new OccupantIndex(Collections.unmodifiableMap(byKey), bySession);
        recentMessages.keySet().retainAll(bySession.keySet());
        occupantIds.keySet().retainAll(bySession.keySet());
    }

    /**
     * Records a message in log order. Returns false if it is a duplicate, which can happen after its session has
     * resumed on another node.
     */
    public boolean recordMessage(GroupMessage message, int number) {
        return !occupantIndex.bySession.containsKey(message.session())
                || recentMessages
                        .computeIfAbsent(message.session(), user -> new RecentMessages())
                        .isNew(number, message.id(), message.content());
    }

    /** Records the sequence number of an occupant's presence, in log order. */
    public void recordPresence(String session, int number) {
        recentMessages.computeIfAbsent(session, user -> new RecentMessages()).recordPresence(number);
    }

    /** Returns whether this session has already committed the presence with this sequence number to the room. */
    public boolean isPresenceCommitted(String session, int number) {
        RecentMessages known = recentMessages.get(session);
        return known != null && known.containsPresence(number);
    }

    /** Returns the sequence number of the session's last presence in this room, or 0 if none is known. */
    public int lastPresenceNumber(String session) {
        RecentMessages known = recentMessages.get(session);
        return known == null ? 0 : known.lastPresenceNumber();
    }

    /** Records that an occupant's session has resumed on another node. */
    public void sessionMoved(String session) {
        recentMessages.computeIfAbsent(session, user -> new RecentMessages()).sessionMoved();
    }

    /** Returns the sequence number of the session's last message in this room, or 0 if none is known. */
    public int lastNumber(String session) {
        RecentMessages known = recentMessages.get(session);
        return known == null ? 0 : known.lastNumber();
    }

    /** Returns whether the message is a duplicate of one that this session has already committed to the room. */
    public boolean isCommitted(String session, Message message, int number) {
        RecentMessages known = recentMessages.get(session);
        String id = message.id();
        return known != null && known.contains(number, id == null ? "" : id, MucElements.sanitizedContent(message));
    }

    /** Records that a history row with this key suffix has been written. */
    public void addHistoryKey(String keySuffix) {
        synchronized (historyKeys) {
            historyKeys.remove(keySuffix);
            historyKeys.add(keySuffix);
        }
    }

    public void removeHistoryKey(String keySuffix) {
        synchronized (historyKeys) {
            historyKeys.remove(keySuffix);
        }
    }

    /** Returns the key suffixes of the oldest messages in the history. */
    public List<String> oldest(int count) {
        synchronized (historyKeys) {
            return List.copyOf(historyKeys.subList(0, Math.min(count, historyKeys.size())));
        }
    }

    /**
     * Returns the key suffixes of up to two old history rows, which the commit of the next message deletes to keep the
     * history within {@code maxMessages}. Successive calls pick different surplus rows, so that concurrent messages do
     * not all delete the same row.
     */
    public List<String> surplus(int maxMessages) {
        synchronized (historyKeys) {
            int more = historyKeys.size() - Math.max(0, maxMessages - 1);
            List<String> keySuffixes = new ArrayList<>();
            for (int i = 0; i < Math.min(2, more); i++) {
                keySuffixes.add(historyKeys.get(Math.floorMod(surplus++, more)));
            }
            return keySuffixes;
        }
    }

    /**
     * Returns whether this is a temporary room without occupants. Such a room remains if its last occupant was
     * kicked, or if its rules kept it when that occupant left.
     */
    public boolean isAbandoned() {
        Room known = room;
        return known != null && !known.config().persistent() && occupantIndex.byKey.isEmpty();
    }

    public boolean isGone() {
        return room == null && occupantIndex.byKey.isEmpty();
    }
}
