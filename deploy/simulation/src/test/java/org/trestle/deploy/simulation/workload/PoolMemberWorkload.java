package org.trestle.deploy.simulation.workload;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.runtime.World;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;

/**
 * Members-only rooms of a pool that pass from one account to the next: the owner invites its successor and makes it an owner, and the
 * successor bans it by its nickname. No account returns to an earlier affiliation, so a request that arrives late undoes nothing.
 */
public final class PoolMemberWorkload {
    private static final Duration ANSWER_TIME = Duration.ofSeconds(4);

    /** An announcement that has reached its user is committed within this time, unless an instance fails. */
    private static final Duration COMMIT_TIME = Duration.ofSeconds(1);

    private enum Step {
        INVITE,
        PROMOTE,
        BAN
    }

    private final class Room {
        final Jid address;

        /** Whether the settings exceed what the cluster records, so that the room waits whenever its home accepts no calls. */
        final boolean hasGap;

        final Map<PoolCaller, Jid> seats = new LinkedHashMap<>();

        /** The steps that are confirmed, and those that may have taken effect. */
        int confirmed;

        int requested;

        /** Identifies the action that waits for its answer. */
        @Nullable
        Object action;

        Room(String name, boolean hasGap) {
            this.address = Jid.of(RoomServiceModel.PREFIX + "-" + name + "@" + pool.address());
            this.hasGap = hasGap;
        }

        /** Returns the latest account that is known to be an owner. */
        PoolCaller owner() {
            return accounts.get((confirmed + 1) / Step.values().length);
        }
    }

    private final World world;
    private final PoolWorkload pool;
    private final List<PoolCaller> accounts;

    /** It is invited when the rooms are created, and comes only after an episode. */
    private final PoolCaller latecomer;

    private final List<Room> rooms = new ArrayList<>();

    PoolMemberWorkload(World world, SimCluster cluster, PoolWorkload pool) {
        this.world = world;
        this.pool = pool;
        accounts = Stream.of("alice", "bob", "carol", "dave")
                .map(user -> new PoolCaller(world, cluster, user, "members", request -> {}))
                .toList();
        latecomer = new PoolCaller(world, cluster, PresenceWorkload.VISITOR, "members", request -> {});
    }

    boolean areUsersOnline() {
        return accounts.stream().allMatch(PoolCaller::isOnline) && latecomer.isOnline();
    }

    /** Creates the rooms. In half of the seeds, every instance has a copy, as after earlier moves. Advances the time. */
    public void createRooms() {
        for (Room room : List.of(new Room("board", false), new Room("archive", world.chance(70)))) {
            boolean isCreated = PoolCaller.admits(await(answer -> join(room, room.owner(), answer)))
                    && configure(room, RoomServiceModel.PERSISTENT, "1")
                    && configure(room, RoomServiceModel.MEMBERS_ONLY, "1");
            for (int i = 0; room.hasGap && i < 3; i++) {
                isCreated &= configure(room, "text" + i, "x".repeat(6000));
            }
            if (!isCreated) {
                world.fail("RefusalRule: " + room.address + " cannot be created");
            }
            if (world.chance(50)) {
                pool.instances()
                        .forEach(to ->
                                pool.instances().forEach(from -> to.rooms().copyFrom(from.rooms(), room.address)));
            }
            room.owner().invite(room.address, latecomer);
            rooms.add(room);
        }
    }

    private boolean configure(Room room, String field, String value) {
        Element form = Element.parse(
                "<query xmlns='%s#owner'><x xmlns='jabber:x:data' type='submit'><field var='%s'><value>%s</value></field></x></query>"
                        .formatted(RoomServiceModel.MUC, field, value));
        Stanza result = await(answer -> room.owner().request(room.address, form, answer));
        return result != null && !result.isError();
    }

    /** Checks that every room admits its owner and the invited member at the first attempt, which needs all instances to work. Advances the time. */
    public void checkThatRoomsOpen() {
        for (Room room : rooms) {
            room.action = room;
            Stanza answer = await(onAnswer -> join(room, room.owner(), onAnswer));
            if (!PoolCaller.admits(answer)) {
                world.fail("ReturnRule: the owner of " + room.address + " gets "
                        + (answer == null ? "no answer" : answer.children()));
            }
            answer = await(onAnswer -> join(room, latecomer, onAnswer));
            if (!PoolCaller.admits(answer)) {
                world.fail("MemberRule: the invited member of " + room.address + " gets " + answer);
            }
            leave(room, latecomer);
            room.action = null;
        }
    }

    private @Nullable Stanza await(Consumer<Consumer<Stanza>> request) {
        CompletableFuture<Stanza> answer = new CompletableFuture<>();
        request.accept(answer::complete);
        world.timers().advanceUntil(answer::isDone, ANSWER_TIME);
        return answer.getNow(null);
    }

    /** Lets an account come or go, or takes the next step of a room. */
    void act() {
        Room room = rooms.isEmpty() ? null : world.any(rooms);
        if (room == null || room.action != null) {
            return;
        }
        int index = room.confirmed / Step.values().length;
        if (index + 1 < accounts.size() && world.chance(35)) {
            takeStep(room, accounts.get(index), accounts.get(index + 1));
        } else if (world.chance(40)) {
            List.copyOf(room.seats.keySet()).forEach(each -> leave(room, each));
        } else {
            visit(room, world.any(accounts), () -> {});
        }
    }

    private void takeStep(Room room, PoolCaller owner, PoolCaller successor) {
        int number = room.confirmed + 1;
        boolean isRepeated = room.requested == number;
        room.requested = number;
        switch (Step.values()[room.confirmed % Step.values().length]) {
            case INVITE -> visit(room, owner, () -> invite(room, owner, successor, number));
            case PROMOTE ->
                change(
                        room,
                        owner,
                        "affiliation='owner' jid='" + successor.address().bare() + "'",
                        number);
            case BAN -> {
                if (isRepeated) {
                    change(
                            room,
                            successor,
                            "affiliation='outcast' jid='" + owner.address().bare() + "'",
                            number);
                } else {
                    visit(
                            room,
                            owner,
                            () -> change(
                                    room,
                                    successor,
                                    "affiliation='outcast' nick='"
                                            + room.seats.get(owner).resource() + "'",
                                    number));
                }
            }
        }
    }

    private void invite(Room room, PoolCaller owner, PoolCaller successor, int number) {
        BooleanSupplier isCalm = pool.watchForFailures();
        successor.takeInvitation(room.address);
        owner.invite(room.address, successor);
        world.timers().after(COMMIT_TIME, () -> {
            boolean isInvited = successor.takeInvitation(room.address);
            world.timers().after(COMMIT_TIME, () -> {
                if (isInvited && isCalm.getAsBoolean()) {
                    room.confirmed = Math.max(room.confirmed, number);
                }
            });
        });
    }

    private void change(Room room, PoolCaller sender, String item, int number) {
        Element query = Element.parse("<query xmlns='" + RoomServiceModel.MUC + "#admin'><item " + item + "/></query>");
        BooleanSupplier isAwaited = begin(room);
        BooleanSupplier isCalm = pool.watchForFailures();
        sender.request(room.address, query, answer -> {
            if (isAwaited.getAsBoolean() && answer.isError() && !has(answer, "bad-request")) {
                onRefused(room, sender, answer, isCalm);
            } else if (!answer.isError()) {
                room.confirmed = Math.max(room.confirmed, number);
            }
        });
    }

    /** Returns the end of an action, whose result is whether the action was still awaited. */
    private static BooleanSupplier begin(Room room) {
        Object action = new Object();
        room.action = action;
        return () -> {
            boolean isAwaited = room.action == action;
            room.action = isAwaited ? null : room.action;
            return isAwaited;
        };
    }

    private void visit(Room room, PoolCaller visitor, Runnable onAdmitted) {
        // The numbers of the steps that invite and ban this account. The creator needs no invitation.
        int invitation = accounts.indexOf(visitor) * Step.values().length - 2;
        int ban = (accounts.indexOf(visitor) + 1) * Step.values().length;
        int confirmed = room.confirmed;
        BooleanSupplier isAwaited = begin(room);
        BooleanSupplier isCalm = pool.watchForFailures();
        join(room, visitor, answer -> {
            boolean isAdmitted = PoolCaller.admits(answer);
            if (isAdmitted && (confirmed >= ban || room.requested < invitation)) {
                world.fail("ProtectionRule: " + visitor.address() + " enters " + room.address + " after step "
                        + confirmed);
            }
            if (!isAwaited.getAsBoolean()) {
                return;
            }
            if (isAdmitted) {
                onAdmitted.run();
            } else if (confirmed >= invitation && room.requested < ban) {
                onRefused(room, visitor, answer, isCalm);
            }
        });
    }

    /** The program never refuses a member or an owner, whatever fails. The cluster may, while the room waits for its home. */
    private void onRefused(Room room, PoolCaller user, Stanza answer, BooleanSupplier isCalm) {
        String description = user.address() + " gets " + answer + answer.children() + " after step " + room.confirmed;
        if (has(answer, "registration-required") || has(answer, "forbidden")) {
            world.fail("MemberRule: " + description);
        } else if (isCalm.getAsBoolean() && !(room.hasGap && pool.hasDrained())) {
            world.fail("RefusalRule: " + description);
        }
    }

    private static boolean has(Stanza answer, String condition) {
        return answer.children().toString().contains("<" + condition);
    }

    private void join(Room room, PoolCaller visitor, Consumer<Stanza> onAnswer) {
        leave(room, visitor);
        room.seats.put(visitor, visitor.join(room.address, "", onAnswer));
    }

    private static void leave(Room room, PoolCaller visitor) {
        Jid seat = room.seats.remove(visitor);
        if (seat != null) {
            visitor.sendPresence(Presence.Type.UNAVAILABLE, seat);
        }
    }

    void leaveAll() {
        settle();
        rooms.forEach(room -> accounts.forEach(each -> leave(room, each)));
    }

    /** Gives up the actions that a failure has left without an answer. */
    void settle() {
        rooms.forEach(room -> room.action = null);
    }
}
