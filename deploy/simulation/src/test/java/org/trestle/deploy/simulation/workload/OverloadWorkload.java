package org.trestle.deploy.simulation.workload;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.runtime.World;
import org.trestle.protocol.jid.Jid;

/** Senders that do not wait for answers, beside quiet users and a component. */
public final class OverloadWorkload {
    private static final int HEAVY_USERS = 24;
    private static final int QUIET_USERS = 4;
    private static final int STEP_MILLIS = 10;
    private static final int PROBE_MILLIS = 500;

    private final World world;
    private final List<RoomSender> heavy = new ArrayList<>();
    private final List<RoomSender> quiet = new ArrayList<>();
    private final Consumer<RoomSender> send;

    /** @param hasGateway whether the component is a gateway that floods, instead of a quiet call bridge */
    public OverloadWorkload(World world, SimCluster cluster, boolean hasGateway, Consumer<RoomSender> send) {
        this.world = world;
        this.send = send;
        List<String> users = IntStream.range(0, HEAVY_USERS + QUIET_USERS)
                .mapToObj(number -> "user" + number)
                .toList();
        cluster.form(users, Component.NAME, Component.SECRET, hasGateway);
        for (String user : users) {
            (heavy.size() < HEAVY_USERS ? heavy : quiet)
                    .add(new RoomSender(world, cluster, user, Jid.of(user + "@" + cluster.domain() + "/desk")));
        }
        RoomSender component =
                new RoomSender(world, cluster, "component", Jid.of(Component.NAME + "." + cluster.domain()));
        if (hasGateway) {
            heavy.addAll(Collections.nCopies(HEAVY_USERS / 2, component));
        } else {
            quiet.add(component);
        }
        await(RoomSender::isConnected, "connected");
        all().forEach(RoomSender::sendPresence);
        await(sender -> sender.unanswered() == 0, "joined");
    }

    public List<RoomSender> quiet() {
        return quiet;
    }

    public Stream<RoomSender> all() {
        return Stream.concat(heavy.stream(), quiet.stream()).distinct();
    }

    /** Returns the stanzas per second that the cluster commits for senders that wait for their answers. */
    public int measurePeak() {
        int before = answered();
        for (int millis = 0; millis < 1_000; millis += STEP_MILLIS) {
            heavy.stream().filter(sender -> sender.unanswered() < 3).forEach(send);
            world.timers().advance(Duration.ofMillis(STEP_MILLIS));
        }
        return answered() - before;
    }

    /** Sends this many stanzas per second, and returns how many per second were answered. */
    public int offer(int rate, int seconds) {
        int before = answered();
        int sent = 0;
        for (int millis = 0; millis < seconds * 1_000; millis += STEP_MILLIS) {
            while (sent < rate * millis / 1_000) {
                send.accept(heavy.get(sent++ % heavy.size()));
            }
            if (millis % PROBE_MILLIS == 0) {
                quiet.forEach(millis % 1_000 == 0 ? RoomSender::sendPresence : RoomSender::sendMessage);
            }
            world.timers().advance(Duration.ofMillis(STEP_MILLIS));
        }
        return (answered() - before) / seconds;
    }

    private int answered() {
        return all().mapToInt(RoomSender::answered).sum();
    }

    /**
     * Waits for the answers to all stanzas so far. Senders that have theirs continue one at a time, because a follower of the
     * in-memory log may otherwise learn of each commit only with the next heartbeat.
     */
    public void drainBacklog() {
        List<RoomSender> behind = new ArrayList<>(all().toList());
        for (int millis = 0; !behind.isEmpty(); millis += STEP_MILLIS) {
            if (millis > 60_000) {
                throw new IllegalStateException(behind + " have not received all answers");
            }
            behind.removeIf(sender -> sender.unanswered() == 0);
            heavy.stream().filter(sender -> sender.unanswered() == 0).forEach(send);
            world.timers().advance(Duration.ofMillis(STEP_MILLIS));
        }
    }

    private void await(Predicate<RoomSender> condition, String what) {
        for (int seconds = 0; !all().allMatch(condition); seconds++) {
            if (seconds == 120) {
                throw new IllegalStateException(all().filter(condition.negate()).toList() + " have not " + what);
            }
            world.timers().advance(Duration.ofSeconds(1));
        }
    }
}
