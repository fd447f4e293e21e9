package org.trestle.deploy.simulation.workload;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.runtime.World;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;

/** Users who join and leave the calls of a pool, and the rules for what they and the instances may see. */
public final class PoolWorkload {
    public static final String NAME = Component.NAME;

    private static final int USERS = 5;
    private static final int CALLS = 4;
    private static final Element JOIN =
            Element.of("x", "http://jabber.org/protocol/muc").build();

    /** One stay of a user in a call. */
    public static final class Stay {
        private final User user;
        private final Jid call;
        private final ConnectorHost.Term term;

        /** The streams that the user has heard from in this call, in their order. */
        private final List<String> speakers = new ArrayList<>();

        /** The times of the messages that have neither a reflection nor an error, by ID. */
        private final Map<String, Long> unanswered = new LinkedHashMap<>();

        /** The messages that were unanswered when a failure was over. A slow program may still answer each of them once. */
        private final Set<String> overdue = new HashSet<>();

        private String confirmedBy = "";
        private long confirmedNanos;
        private String removal = "";
        private boolean isLeaving;

        private Stay(User user, Jid call) {
            this.user = user;
            this.call = call;
            this.term = user.host.term();
        }

        /** Returns the stream that has last confirmed the join, or an empty string. */
        public String confirmedBy() {
            return confirmedBy;
        }

        public long confirmedNanos() {
            return confirmedNanos;
        }

        /** Returns the presence with which the user was removed, or an empty string. */
        public String removal() {
            return removal;
        }

        public boolean hasAllAnswers() {
            return unanswered.isEmpty();
        }

        boolean isPresent() {
            return !confirmedBy.isEmpty() && removal.isEmpty() && !isLeaving && term == user.host.term();
        }

        @Override
        public String toString() {
            return user.host.name() + " in " + call.local();
        }
    }

    private final class User {
        final ConnectorHost host;

        @Nullable
        Stay stay;

        /** The stay from which the user was last removed. */
        @Nullable
        Stay removed;

        User(SimCluster cluster, String name) {
            host = new ConnectorHost(
                    world,
                    cluster,
                    name,
                    Jid.of("dave@" + cluster.domain() + "/" + name),
                    (term, stanza) -> received(this, stanza));
            host.start();
        }

        Jid seatIn(Jid call) {
            return Jid.of(call + "/" + host.name() + "." + stays);
        }
    }

    private final World world;
    private final DomainJid domain;
    private final List<User> users = new ArrayList<>();
    private final List<PoolInstanceModel> instances = new ArrayList<>();
    private final Map<Stay, Jid> seats = new HashMap<>();
    private final Duration step;
    private final PoolRoomWorkload rooms;
    private final PoolMemberWorkload members;
    private final PoolPhoneWorkload phones;
    private @Nullable Duration maxDelay;
    private boolean usersComeAndGo;
    private boolean hasDrained;
    private boolean talks = true;
    private int stays;
    private int messages;

    public PoolWorkload(
            World world, SimCluster cluster, ProgramHabits habits, CallHabits callHabits, int instanceCount) {
        this.world = world;
        domain = DomainJid.of(Component.NAME + "." + cluster.domain());
        step = habits.perStanza().multipliedBy(6).plusMillis(700);
        Map<Jid, RoomServiceModel.Settings> shared = new HashMap<>();
        for (int i = 1; i <= instanceCount; i++) {
            var storage = callHabits.storage() == CallHabits.Storage.SHARED ? shared : new HashMap<>(shared);
            instances.add(new PoolInstanceModel(world, cluster, this, "instance" + i, domain, habits, storage));
        }
        for (int i = 1; i <= USERS; i++) {
            users.add(new User(cluster, "user" + i));
        }
        rooms = new PoolRoomWorkload(world, cluster, this);
        members = new PoolMemberWorkload(world, cluster, this);
        phones = new PoolPhoneWorkload(world, cluster, this, callHabits);
        act();
    }

    public PoolRoomWorkload rooms() {
        return rooms;
    }

    public PoolMemberWorkload members() {
        return members;
    }

    /** Records that an instance is drained in this period. */
    public void onDrain() {
        hasDrained = true;
    }

    boolean hasDrained() {
        return hasDrained;
    }

    public PoolPhoneWorkload phones() {
        return phones;
    }

    /** Returns a test of whether no instance has been in a failure since this call. */
    BooleanSupplier watchForFailures() {
        boolean isCalm = instances.stream().noneMatch(PoolInstanceModel::hasFailed);
        int before = failures();
        return () -> isCalm && failures() == before;
    }

    private int failures() {
        return instances.stream().mapToInt(PoolInstanceModel::failures).sum();
    }

    public String address() {
        return domain.domain();
    }

    public List<PoolInstanceModel> instances() {
        return instances;
    }

    public int events() {
        return messages + stays;
    }

    public boolean areUsersOnline() {
        return users.stream().allMatch(each -> each.host.term() != null)
                && rooms.areUsersOnline()
                && members.areUsersOnline()
                && phones.isUserOnline();
    }

    public void letUsersComeAndGo(boolean on) {
        usersComeAndGo = on;
    }

    public void talk(boolean on) {
        talks = on;
    }

    /** Sets how long a message to an undisturbed instance may take. With null, it only must not be lost. */
    public void limitDelay(@Nullable Duration limit) {
        maxDelay = limit;
    }

    /** Returns the stays that the users believe in. */
    public List<Stay> present() {
        return users.stream()
                .flatMap(each -> Stream.ofNullable(each.stay))
                .filter(Stay::isPresent)
                .toList();
    }

    /** Lets the users who are in no call join at the same moment, most of them the same call. */
    public void joinTogether() {
        Jid common = anyCall();
        users.stream()
                .filter(each -> each.stay == null)
                .forEach(each -> join(each, world.chance(50) ? common : anyCall()));
    }

    public void leaveAll() {
        users.forEach(this::leave);
        rooms.leaveAll();
        members.leaveAll();
        phones.hangUpAll();
    }

    private Jid anyCall() {
        return Jid.of("call" + world.random().nextInt(CALLS) + "@" + domain);
    }

    private void join(User user, Jid call) {
        user.host.send(term -> {
            if (user.stay != null) {
                // Another join of this moment has come first. A ping takes this one's place.
                Element ping = Element.of("ping", "urn:xmpp:ping").build();
                return Iq.of(
                        Iq.Type.GET,
                        user.host.address(),
                        Jid.of(user.host.address().domain()),
                        "idle",
                        ping);
            }
            stays++;
            user.stay = new Stay(user, call);
            seats.put(user.stay, user.seatIn(call));
            return Presence.of(Presence.Type.AVAILABLE, user.host.address(), seats.get(user.stay), JOIN);
        });
    }

    private void leave(User user) {
        Stay stay = user.stay;
        if (stay != null) {
            stay.isLeaving = true;
            user.stay = null;
            user.host.send(term -> Presence.of(Presence.Type.UNAVAILABLE, user.host.address(), seats.get(stay)));
        }
    }

    private void act() {
        world.timers().after(step, this::act);
        users.stream()
                .filter(each ->
                        each.stay != null && (each.stay.term != each.host.term() || !each.stay.removal.isEmpty()))
                .forEach(each -> each.stay = null); // A user who was removed need not withdraw its presence.
        present().forEach(this::checkDelay);
        if (!talks) {
            return;
        }
        if (usersComeAndGo) {
            rooms.act();
            members.act();
            phones.act();
        }
        User user = world.any(users);
        Stay stay = user.stay;
        if (stay == null && usersComeAndGo) {
            join(user, anyCall());
        } else if (usersComeAndGo && world.chance(25) && stay.unanswered.isEmpty() && stay.isPresent()) {
            leave(user);
        } else if (stay != null && stay.isPresent()) {
            user.host.send(term -> {
                String id = "message." + ++messages;
                stay.unanswered.put(id, world.nanos());
                return new Message(Message.Type.GROUPCHAT, stay.call, user.host.address(), id, null, Payload.EMPTY);
            });
        }
        if (world.chance(40) && user.host.term() != null) {
            instances.forEach(each -> each.speak(user.host.address()));
        }
    }

    private boolean isOnUndisturbedInstance(Stay stay) {
        return stay.speakers.size() == 1
                && instances.stream()
                        .anyMatch(each -> !each.isDisturbed() && each.stream().equals(stay.confirmedBy));
    }

    private void checkDelay(Stay stay) {
        if (maxDelay != null && isOnUndisturbedInstance(stay)) {
            stay.unanswered.forEach((id, nanos) -> {
                if (world.nanos() - nanos > maxDelay.toNanos()) {
                    world.fail("IsolationRule: " + id + " of " + stay + " waits, although its instance works");
                }
            });
        }
    }

    /**
     * A user leaves again if a join is confirmed after the cluster has removed the user. A lost instance may not have reported that join's
     * receipt, or the clock of the user's node may have ended the handover first.
     */
    private void leaveRepeatedJoin(User user, Stanza stanza) {
        Stay removed = user.removed;
        if (removed != null
                && stanza instanceof Presence presence
                && presence.type() == Presence.Type.AVAILABLE
                && stanza.from().equals(seats.get(removed))
                && (user.stay == null || user.stay == removed || !user.stay.call.equals(removed.call))) {
            user.removed = null;
            user.host.send(term -> Presence.of(Presence.Type.UNAVAILABLE, user.host.address(), stanza.from()));
        }
    }

    private void received(User user, Stanza stanza) {
        leaveRepeatedJoin(user, stanza);
        Stay stay = user.stay;
        if (stay == null
                || stanza instanceof Iq
                || !stay.call.equals(stanza.from().bare())) {
            return;
        }
        Element signature = stanza.child("by", PoolInstanceModel.SIGNATURE);
        String stream = signature == null ? "" : signature.attribute("stream");
        boolean isOwn = stanza.from().equals(seats.get(stay));
        if (stanza instanceof Presence presence && isOwn && presence.type() == Presence.Type.AVAILABLE) {
            stay.confirmedBy = stream;
            stay.confirmedNanos = world.nanos();
            stay.speakers.remove(stream);
            stay.speakers.add(stream);
        } else if (stanza instanceof Presence && isOwn && stay.removal.isEmpty()) {
            stay.removal = stanza.children().toString();
            user.removed = stay.removal.contains("code='333'") ? stay : null;
            if (isOnUndisturbedInstance(stay)) {
                world.fail("IsolationRule: " + stay + " was removed, although its instance works: " + stanza);
            }
        } else if (stanza instanceof Message && stay.isPresent()) {
            onMessage(stay, stanza, stream);
        }
    }

    private void onMessage(Stay stay, Stanza message, String stream) {
        if (!stream.isEmpty() && !stream.equals(stay.confirmedBy) && isFormerOwner(stream, stay)) {
            world.fail("FenceRule: " + stay + " has heard " + stream + " after " + stay.confirmedBy);
        }
        if (!message.id().startsWith("message.") || stay.overdue.remove(message.id())) {
            return;
        }
        boolean isOldest = stay.unanswered.keySet().stream().limit(1).anyMatch(message.id()::equals);
        stay.unanswered.remove(message.id());
        if ((!isOldest || message.isError()) && isOnUndisturbedInstance(stay)) {
            world.fail("DeliveryRule: " + stay + " has got " + message + " twice, out of order or as an error");
        }
    }

    /** A later stream of the former owner's program counts too, because it has the same participants in memory. */
    private boolean isFormerOwner(String stream, Stay stay) {
        String instance = stream.substring(0, stream.indexOf('-') + 1);
        return !stay.confirmedBy.startsWith(instance)
                && stay.speakers.stream().anyMatch(each -> each.startsWith(instance))
                && instances.stream()
                        .anyMatch(each -> !each.isDisturbed() && each.stream().equals(stay.confirmedBy));
    }

    void onJoin(PoolInstanceModel instance, Jid call, Jid user) {
        if (instance.isDisturbed()) {
            return; // A host that was frozen reads the joins in its sockets, and its answers are fenced.
        }
        for (Stay stay : present()) {
            if (stay.call.equals(call)
                    && instances.stream()
                            .anyMatch(other -> other != instance
                                    && !other.isDisturbed()
                                    && other.stream().equals(stay.confirmedBy))) {
                world.fail("OneInstanceRule: " + user + " joins " + instance.stream() + ", while " + stay + " is on "
                        + stay.confirmedBy);
            }
        }
    }

    /** Returns what differs from a state of rest, in which each call's participants are on exactly one instance, or an empty string. */
    public String disagreement() {
        for (int i = 0; i < CALLS; i++) {
            Jid call = Jid.of("call" + i + "@" + domain);
            Set<Jid> expected = present().stream()
                    .filter(each -> each.call.equals(call))
                    .map(each -> each.user.host.address())
                    .collect(Collectors.toSet());
            List<Set<Jid>> actual = instances.stream()
                    .map(each -> each.occupantsOf(call))
                    .filter(each -> !each.isEmpty())
                    .toList();
            if (!actual.equals(expected.isEmpty() ? List.of() : List.of(expected))) {
                return "OneInstanceRule: " + expected + " are in " + call + ", but the instances have " + actual;
            }
        }
        for (User user : users) {
            Stay stay = user.stay;
            if (stay != null && stay.isPresent() && !stay.unanswered.isEmpty() && isOnUndisturbedInstance(stay)) {
                return "DeliveryRule: " + stay + " has lost " + stay.unanswered.keySet();
            }
        }
        return instances.stream()
                .filter(each -> !each.openRequests().isEmpty())
                .map(each -> "AskerRule: " + each.stream() + " has no answer for " + each.openRequests())
                .findFirst()
                .or(rooms::disagreement)
                .or(phones::disagreement)
                .orElse("");
    }

    /** Begins a new period, in which every instance is expected to work. */
    public void settle() {
        rooms.settle();
        members.settle();
        hasDrained = false;
        phones.settle();
        instances.forEach(each -> each.setDisturbed(false));
        for (User user : users) {
            if (user.stay != null && !user.stay.isPresent()) {
                leave(user);
            }
        }
        for (Stay stay : present()) {
            stay.overdue.addAll(stay.unanswered.keySet());
            stay.unanswered.clear();
            stay.speakers.retainAll(List.of(stay.confirmedBy));
        }
    }
}
