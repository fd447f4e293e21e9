package org.trestle.xmpp.feature.muc.model;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.feature.muc.model.RoomEvent.Said;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.jid.FullJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.Message;

/** This node's in-memory view of a room. Written on the thread that applies the log; any thread may read it. */
public final class LiveRoom {
    private static final int CROWD = 50;
    private static final int MOST_EXPELLED = 128;

    private record People(Map<String, Occupant> byPlace, Map<String, Occupant> bySession) {}

    private record Speaker(String salt, Jid jid, String id) {}

    private final BareJid address;
    private volatile @Nullable Speaker speaker;
    private volatile @Nullable Room room;
    private volatile People people = new People(Map.of(), Map.of());
    /** The key suffixes of the history rows, oldest first. */
    private final List<String> words = new ArrayList<>();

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
    private final Set<String> turned = ConcurrentHashMap.newKeySet();

    private final Faces faces = new Faces();
    private final Map<String, Lately> lately = new ConcurrentHashMap<>(2);

    public LiveRoom(BareJid address) {
        this.address = address;
    }

    public void expel(String session) {
        if (expelled.size() >= MOST_EXPELLED) {
            expelled.clear();
        }
        expelled.add(session);
    }

    public void admit(String session) {
        expelled.remove(session);
    }

    /** Forgets the expelled sessions that cannot send anything through this node. */
    public void retainExpelled(Predicate<String> known) {
        expelled.removeIf(known.negate());
    }

    /** Returns the {@code destroy} element for the occupants that have not yet been removed from a destroyed room. */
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

    public FullJid of(String nick) {
        return address.withResource(nick);
    }

    /**
     * Returns the sender's {@linkplain Room#idOf occupant ID}. The last result is cached, because consecutive messages
     * often have the same sender.
     */
    public String idOfSpeaker(Room known, Jid who) {
        Speaker last = speaker;
        if (last == null || !last.jid.equals(who) || !last.salt.equals(known.salt())) {
            last = new Speaker(known.salt(), who, known.idOf(who));
            speaker = last;
        }
        return last.id;
    }

    /** Returns null if the room does not exist. */
    public @Nullable Room room() {
        return room;
    }

    public void room(@Nullable Room now) {
        Room before = room;
        room = now;
        if (before != null && now != null && !before.privacy().equals(now.privacy())) {
            names().stream()
                    .filter(each -> before.privacy().shows(each.role()) != shows(each))
                    .forEach(this::turn);
        }
    }

    /** Returns whether the occupant's presence is broadcast to the other occupants. */
    public boolean shows(Occupant who) {
        Room known = room;
        return known == null || known.privacy().shows(who.role());
    }

    private void turn(Occupant who) {
        if (!turned.remove(who.nick())) {
            turned.add(who.nick());
        }
    }

    /** Returns the nicknames with a pending visibility change, in the same order on every node. */
    public List<String> turned() {
        return turned.isEmpty() ? List.of() : turned.stream().sorted().toList();
    }

    /**
     * Clears the pending visibility change of a nickname, because its presence is about to be broadcast. Returns
     * whether there was one.
     */
    public boolean takeTurned(String nick) {
        return turned.remove(nick);
    }

    public Faces faces() {
        return faces;
    }

    /** Returns all sessions, in the order in which they joined. */
    public Collection<Occupant> occupants() {
        return people.byPlace.values();
    }

    /**
     * Returns whether the room is large enough that events which happen at about the same time are delivered in one
     * batch.
     */
    public boolean isCrowd() {
        return people.byPlace.size() >= CROWD;
    }

    /** Returns the primary session of each nickname, which is the one that other occupants see. */
    public List<Occupant> names() {
        return occupants().stream().filter(Occupant::first).toList();
    }

    /** Returns all sessions that share the nickname. */
    public List<Occupant> sessions(String nick) {
        return occupants().stream().filter(each -> each.nick().equals(nick)).toList();
    }

    /** Returns the primary session of the nickname. */
    public @Nullable Occupant called(String nick) {
        return people.byPlace.get(nick);
    }

    public @Nullable Occupant with(String session) {
        return people.bySession.get(session);
    }

    public void put(Occupant occupant) {
        Map<String, Occupant> byPlace = new LinkedHashMap<>(people.byPlace);
        Occupant before = byPlace.put(occupant.place(), occupant);
        if (before != null) {
            faces.forget(before.session());
        }
        if (before != null && occupant.first() && shows(before) != shows(occupant)) {
            turn(occupant);
        }
        people(byPlace);
    }

    public void remove(String place) {
        Map<String, Occupant> byPlace = new LinkedHashMap<>(people.byPlace);
        Occupant gone = byPlace.remove(place);
        if (gone != null) {
            faces.forget(gone.session());
        }
        people(byPlace);
    }

    private void people(Map<String, Occupant> byPlace) {
        Map<String, Occupant> bySession = new LinkedHashMap<>();
        byPlace.values().forEach(each -> bySession.put(each.session(), each));
        people = new People(Collections.unmodifiableMap(byPlace), bySession);
        lately.keySet().retainAll(bySession.keySet());
    }

    /**
     * Records a message in log order. Returns false if it is a duplicate, which can happen after its session has
     * resumed on another node.
     */
    public boolean said(Said said, int number) {
        return !people.bySession.containsKey(said.session())
                || lately.computeIfAbsent(said.session(), who -> new Lately()).isNew(number, said.id(), said.content());
    }

    /** Records that an occupant's session has resumed on another node. */
    public void moves(String session) {
        lately.computeIfAbsent(session, who -> new Lately()).moves();
    }

    /** The sequence number of the session's last message in this room; 0 if none is known. */
    public int lastNumber(String session) {
        Lately known = lately.get(session);
        return known == null ? 0 : known.lastNumber();
    }

    /** Returns whether this message of the session has already been committed. */
    public boolean hasSaid(String session, Message message, int number) {
        Lately known = lately.get(session);
        String id = message.id();
        return known != null && known.contains(number, id == null ? "" : id, Muc.cleaned(message));
    }

    /** Records that a history row with this key suffix has been written. */
    public void kept(String place) {
        synchronized (words) {
            words.remove(place);
            words.add(place);
        }
    }

    public void forgotten(String place) {
        synchronized (words) {
            words.remove(place);
        }
    }

    /** Returns the key suffixes of the oldest messages in the history. */
    public List<String> oldest(int count) {
        synchronized (words) {
            return List.copyOf(words.subList(0, Math.min(count, words.size())));
        }
    }

    /**
     * Returns the history rows that the next message deletes, given the configured history length. It returns at most
     * two, and different ones on each call, because many messages can be in flight at once.
     */
    public List<String> surplus(int kept) {
        synchronized (words) {
            int more = words.size() - Math.max(0, kept - 1);
            List<String> places = new ArrayList<>();
            for (int i = 0; i < Math.min(2, more); i++) {
                places.add(words.get(Math.floorMod(surplus++, more)));
            }
            return places;
        }
    }

    /**
     * Returns whether this is an empty temporary room. That happens if the last two occupants leave concurrently, so
     * that neither is seen as the last.
     */
    public boolean isLeftOver() {
        Room known = room;
        return known != null && !known.config().persistent() && people.byPlace.isEmpty();
    }

    public boolean isGone() {
        return room == null && people.byPlace.isEmpty();
    }
}
