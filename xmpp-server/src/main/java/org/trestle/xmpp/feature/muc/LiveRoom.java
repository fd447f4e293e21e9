package org.trestle.xmpp.feature.muc;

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
import org.trestle.xmpp.feature.muc.RoomEvent.Said;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.jid.FullJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.Message;

/** A room as this node knows it: written on the thread that applies the log, read by any. */
final class LiveRoom {
    private static final int CROWD = 50;
    private static final int MOST_EXPELLED = 128;

    private record People(Map<String, Occupant> byPlace, Map<String, Occupant> bySession) {}

    private record Speaker(String salt, Jid jid, String id) {}

    private final BareJid address;
    private volatile @Nullable Speaker speaker;
    private volatile @Nullable Room room;
    private volatile People people = new People(Map.of(), Map.of());
    /** Where the messages are that newcomers read, the oldest first. */
    private final List<String> words = new ArrayList<>();

    private int surplus;

    private volatile @Nullable String destroyNotice;

    /** Those who had to go, until they ask to enter again: their clients may not have noticed. */
    private final Set<String> expelled = ConcurrentHashMap.newKeySet();

    /** The names that were shown and are hidden now, or the other way round, until the others are told. */
    private final Set<String> turned = ConcurrentHashMap.newKeySet();

    private final Faces faces = new Faces();
    private final Map<String, Lately> lately = new ConcurrentHashMap<>(2);

    LiveRoom(BareJid address) {
        this.address = address;
    }

    void expel(String session) {
        if (expelled.size() >= MOST_EXPELLED) {
            expelled.clear();
        }
        expelled.add(session);
    }

    void admit(String session) {
        expelled.remove(session);
    }

    /** Forgets the expelled sessions that cannot send anything through this node. */
    void retainExpelled(Predicate<String> known) {
        expelled.removeIf(known.negate());
    }

    /** Returns the {@code destroy} element for the occupants that have not yet been removed from a destroyed room. */
    @Nullable
    String destroyNotice() {
        return room == null ? destroyNotice : null;
    }

    void destroyNotice(String xml) {
        destroyNotice = xml;
    }

    boolean hasExpelled(String session) {
        return expelled.contains(session);
    }

    BareJid address() {
        return address;
    }

    FullJid of(String nick) {
        return address.withResource(nick);
    }

    /** His {@linkplain Room#idOf id}, of which the last one is kept: who speaks mostly goes on. */
    String idOfSpeaker(Room known, Jid who) {
        Speaker last = speaker;
        if (last == null || !last.jid.equals(who) || !last.salt.equals(known.salt())) {
            last = new Speaker(known.salt(), who, known.idOf(who));
            speaker = last;
        }
        return last.id;
    }

    /** Null when there is none of this name, or no longer. */
    @Nullable
    Room room() {
        return room;
    }

    void room(@Nullable Room now) {
        Room before = room;
        room = now;
        if (before != null && now != null && !before.privacy().equals(now.privacy())) {
            names().stream()
                    .filter(each -> before.privacy().shows(each.role()) != shows(each))
                    .forEach(this::turn);
        }
    }

    /** Whether the others get his presence. */
    boolean shows(Occupant who) {
        Room known = room;
        return known == null || known.privacy().shows(who.role());
    }

    private void turn(Occupant who) {
        if (!turned.remove(who.nick())) {
            turned.add(who.nick());
        }
    }

    /** In the same order on each node. */
    List<String> turned() {
        return turned.isEmpty() ? List.of() : turned.stream().sorted().toList();
    }

    /** The others are told of him now; whether he has appeared or vanished since the last time. */
    boolean takeTurned(String nick) {
        return turned.remove(nick);
    }

    Faces faces() {
        return faces;
    }

    /** All sessions, in the order in which they came. */
    Collection<Occupant> occupants() {
        return people.byPlace.values();
    }

    /** Whether so many are here that what happens at about the same time is told together. */
    boolean isCrowd() {
        return people.byPlace.size() >= CROWD;
    }

    /** One for each name: what the others see. */
    List<Occupant> names() {
        return occupants().stream().filter(Occupant::first).toList();
    }

    /** All sessions of this name. */
    List<Occupant> sessions(String nick) {
        return occupants().stream().filter(each -> each.nick().equals(nick)).toList();
    }

    /** The first session of this name. */
    @Nullable
    Occupant called(String nick) {
        return people.byPlace.get(nick);
    }

    @Nullable
    Occupant with(String session) {
        return people.bySession.get(session);
    }

    void put(Occupant occupant) {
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

    void remove(String place) {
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
     * Somebody has said this, in the order of the log; false when the log has it twice, because his session went on with another node.
     */
    boolean said(Said said, int number) {
        return !people.bySession.containsKey(said.session())
                || lately.computeIfAbsent(said.session(), who -> new Lately()).isNew(number, said.id(), said.content());
    }

    /** The session of an occupant goes on with another node. */
    void moves(String session) {
        lately.computeIfAbsent(session, who -> new Lately()).moves();
    }

    /** The sequence number of the session's last message in this room; 0 if none is known. */
    int lastNumber(String session) {
        Lately known = lately.get(session);
        return known == null ? 0 : known.lastNumber();
    }

    /** Whether the log has this message of the session already. */
    boolean hasSaid(String session, Message message, int number) {
        Lately known = lately.get(session);
        String id = message.id();
        return known != null && known.contains(number, id == null ? "" : id, Muc.cleaned(message));
    }

    /** One more is kept for newcomers, at this place. */
    void kept(String place) {
        synchronized (words) {
            words.remove(place);
            words.add(place);
        }
    }

    void forgotten(String place) {
        synchronized (words) {
            words.remove(place);
        }
    }

    /** Returns the places of the oldest messages in the history. */
    List<String> oldest(int count) {
        synchronized (words) {
            return List.copyOf(words.subList(0, Math.min(count, words.size())));
        }
    }

    /**
     * What the next message takes away, where so many are kept: not more than two places, and others each time, because many can be on
     * their way into the log at once.
     */
    List<String> surplus(int kept) {
        synchronized (words) {
            int more = words.size() - Math.max(0, kept - 1);
            List<String> places = new ArrayList<>();
            for (int i = 0; i < Math.min(2, more); i++) {
                places.add(words.get(Math.floorMod(surplus++, more)));
            }
            return places;
        }
    }

    /** Whether it should have ended: its last two occupants went at the same moment, and each saw the other. */
    boolean isLeftOver() {
        Room known = room;
        return known != null && !known.config().persistent() && people.byPlace.isEmpty();
    }

    boolean isGone() {
        return room == null && people.byPlace.isEmpty();
    }
}
