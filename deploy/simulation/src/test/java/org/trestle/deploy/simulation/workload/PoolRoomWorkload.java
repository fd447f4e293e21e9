package org.trestle.deploy.simulation.workload;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.runtime.World;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;

/** Visitors of a pool's persistent rooms, who must be admitted and refused as a single instance would do it. */
public final class PoolRoomWorkload {
    private static final int ROOMS = 3;
    private static final int NEW_CALLS = 8;

    /** An instance is suspected when the calls of this many accounts have failed. */
    private static final int MAX_FAILED_CALLS = 3;

    private static final Duration RETRY_DELAY = Duration.ofSeconds(4);

    /** A room whose passwords are numbered. The two numbers differ while the owner does not know the outcome of a change. */
    private static final class Room {
        final Jid address;
        int confirmedPassword = 1;
        int requestedPassword = 1;

        Room(Jid address) {
            this.address = address;
        }
    }

    private final World world;
    private final PoolWorkload pool;
    private final PoolCaller owner;
    private final PoolCaller banned;
    private final List<PoolCaller> visitors;
    private final List<Room> rooms = new ArrayList<>();
    private final Map<PoolCaller, Jid> seats = new LinkedHashMap<>();

    /** For each visitor whose join has no answer, whether it must get one. */
    private final Map<PoolCaller, BooleanSupplier> waiting = new LinkedHashMap<>();

    private int addresses;

    PoolRoomWorkload(World world, SimCluster cluster, PoolWorkload pool) {
        this.world = world;
        this.pool = pool;
        visitors = Stream.of("alice", "bob", "carol")
                .map(user -> new PoolCaller(world, cluster, user, "rooms", request -> {}))
                .toList();
        owner = visitors.get(0);
        banned = visitors.get(2);
    }

    public Stream<Jid> visitors() {
        return visitors.stream().map(PoolCaller::address);
    }

    boolean areUsersOnline() {
        return visitors.stream().allMatch(PoolCaller::isOnline);
    }

    /** Creates the rooms and leaves them empty. Advances the time. */
    public void createRooms() {
        for (int i = 0; i < ROOMS; i++) {
            Room room = new Room(newAddress());
            Element ban = Element.parse("<query xmlns='%s#admin'><item jid='%s' affiliation='outcast'/></query>"
                    .formatted(RoomServiceModel.MUC, banned.address().bare()));
            boolean isCreated = enter(owner, room.address)
                    && succeeds(answer -> owner.request(room.address, configuration(1), answer))
                    && succeeds(answer -> owner.request(room.address, ban, answer));
            if (!isCreated) {
                world.fail("RefusalRule: " + room.address + " cannot be created");
            }
            leave(owner);
            rooms.add(room);
        }
    }

    /** Begins calls one after another while an instance is broken. Each caller tries twice. Advances the time. */
    public void beginNewCalls() {
        int failed = 0;
        for (int i = 0; i < NEW_CALLS; i++) {
            PoolCaller caller = visitors.get(i % visitors.size());
            Jid address = newAddress();
            leave(caller);
            if (!enter(caller, address)) {
                failed++;
                if (!enter(caller, address)) {
                    world.fail("OutlierRule: the retry for " + address + " has failed too");
                }
            }
        }
        if (failed > MAX_FAILED_CALLS) {
            world.fail("OutlierRule: " + failed + " of " + NEW_CALLS + " calls have gone to the broken instance");
        }
    }

    private Jid newAddress() {
        return Jid.of(RoomServiceModel.PREFIX + ++addresses + "@" + pool.address());
    }

    private boolean enter(PoolCaller caller, Jid room) {
        return succeeds(answer -> seats.put(caller, caller.join(room, "", answer)));
    }

    private boolean succeeds(Consumer<Consumer<Stanza>> request) {
        CompletableFuture<Stanza> answer = new CompletableFuture<>();
        request.accept(answer::complete);
        return world.timers().advanceUntil(answer::isDone, RETRY_DELAY)
                && (answer.join() instanceof Iq iq ? !iq.isError() : PoolCaller.admits(answer.join()));
    }

    /** Lets one visitor come or go, or the owner change a password, also from outside the room. */
    void act() {
        PoolCaller visitor = world.any(visitors);
        if (rooms.isEmpty() || waiting.containsKey(visitor)) {
            return;
        }
        if (visitor == owner && world.chance(20)) {
            changePassword(world.any(rooms));
        } else if (seats.containsKey(visitor)) {
            leave(visitor);
        } else {
            visit(visitor, world.any(rooms));
        }
    }

    private void changePassword(Room room) {
        int password = ++room.requestedPassword;
        BooleanSupplier isCalm = pool.watchForFailures();
        owner.request(room.address, configuration(password), answer -> {
            if (!answer.isError()) {
                room.confirmedPassword = Math.max(room.confirmedPassword, password);
            } else if (isCalm.getAsBoolean()) {
                world.fail("RefusalRule: the owner cannot configure its room: " + answer + answer.children());
            }
        });
    }

    private void visit(PoolCaller visitor, Room room) {
        boolean isOutdated = world.chance(30);
        int password = room.confirmedPassword - (isOutdated ? 1 : 0);
        boolean mustBeRefused = isOutdated || visitor == banned;
        BooleanSupplier isCalm = pool.watchForFailures();
        waiting.put(visitor, isCalm);
        seats.put(visitor, visitor.join(room.address, password == 0 ? "" : "secret" + password, answer -> {
            boolean isAwaited = waiting.remove(visitor, isCalm);
            String description =
                    visitor.address() + " with the password " + password + " gets " + answer + answer.children();
            if (PoolCaller.admits(answer)) {
                if (mustBeRefused || (visitor != owner && description.contains("affiliation='owner'"))) {
                    world.fail("ProtectionRule: " + description);
                }
            } else if (isAwaited) {
                seats.remove(visitor);
                if (!mustBeRefused && password == room.requestedPassword && isCalm.getAsBoolean()) {
                    world.fail("RefusalRule: " + description);
                }
            }
        }));
    }

    private static Element configuration(int password) {
        String field = "<field var='%s'><value>%s</value></field>";
        return Element.parse("<query xmlns='" + RoomServiceModel.MUC + "#owner'><x xmlns='jabber:x:data' type='submit'>"
                + field.formatted(RoomServiceModel.PERSISTENT, 1)
                + field.formatted(RoomServiceModel.SECRET, "secret" + password) + "</x></query>");
    }

    private void leave(PoolCaller visitor) {
        waiting.remove(visitor);
        Jid seat = seats.remove(visitor);
        if (seat != null) {
            visitor.sendPresence(Presence.Type.UNAVAILABLE, seat);
        }
    }

    void leaveAll() {
        visitors.forEach(this::leave);
    }

    Optional<String> disagreement() {
        return waiting.entrySet().stream()
                .filter(each -> each.getValue().getAsBoolean())
                .map(each -> "RefusalRule: the join of " + seats.get(each.getKey()) + " has no answer")
                .findFirst();
    }

    /** Withdraws the joins that a failure has left without an answer. */
    void settle() {
        List.copyOf(waiting.keySet()).forEach(this::leave);
    }
}
