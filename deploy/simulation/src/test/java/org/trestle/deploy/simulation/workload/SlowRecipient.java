package org.trestle.deploy.simulation.workload;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.cluster.SimNode;
import org.trestle.deploy.simulation.runtime.World;

/** The one recipient of a run that reads slowly, stops reading or stays away. */
public final class SlowRecipient {
    /** The first label of the gateway's domain. */
    static final String GATEWAY_LABEL = "sms";

    private static final int READ_INTERVAL_MILLIS = 200;

    /** The send buffer, the receive buffer and the reader can each take one write beyond their limits. */
    private static final int OVERSHOOT_BYTES = 3 * (26 << 10);

    /** Who the recipient is. */
    enum Role {
        PLAIN_GATEWAY,
        CONNECTOR_GATEWAY,
        CLIENT,
        /** A second device of a sender, which has carbons. */
        OWN_DEVICE,
        OTHER_SERVER
    }

    enum Behavior {
        READS_SLOWLY,
        STOPS_READING,
        STAYS_AWAY
    }

    /** The kinds of recipient. Consecutive seeds of the theme take them in this order. */
    public enum Kind {
        /** The server disconnects a peer that reads nothing for 60 s. */
        SLOW_GATEWAY(Role.PLAIN_GATEWAY, Behavior.READS_SLOWLY, 45),
        SLEEPING_PHONE(Role.CLIENT, Behavior.STAYS_AWAY, 60),
        /** A link that does not read may not notice a failed node, and its lease ends after 30 s. */
        STOPPED_CONNECTOR(Role.CONNECTOR_GATEWAY, Behavior.STOPS_READING, 28),
        OWN_SLEEPING_DEVICE(Role.OWN_DEVICE, Behavior.STAYS_AWAY, 60),
        /** The gateway returns before the server stops waiting for it. */
        ABSENT_GATEWAY(Role.PLAIN_GATEWAY, Behavior.STAYS_AWAY, 7),
        /** The server waits 30 s for the answer to a request for an acknowledgement. */
        SLOW_CLIENT(Role.CLIENT, Behavior.READS_SLOWLY, 25),
        SLOW_CONNECTOR(Role.CONNECTOR_GATEWAY, Behavior.READS_SLOWLY, 45),
        STOPPED_GATEWAY(Role.PLAIN_GATEWAY, Behavior.STOPS_READING, 45),
        /** The manual allows a connector's host to be offline for 20 s. */
        ABSENT_CONNECTOR(Role.CONNECTOR_GATEWAY, Behavior.STAYS_AWAY, 19),
        SLOW_SERVER(Role.OTHER_SERVER, Behavior.READS_SLOWLY, 20),
        /** The gateway stays away until the server returns its stanzas. */
        LONG_ABSENT_GATEWAY(Role.PLAIN_GATEWAY, Behavior.STAYS_AWAY, 20);

        final Role role;
        final Behavior behavior;

        /** The time after which the recipient recovers at the latest. */
        private final int maxSeconds;

        Kind(Role role, Behavior behavior, int maxSeconds) {
            this.role = role;
            this.behavior = behavior;
            this.maxSeconds = maxSeconds;
        }

        /** Returns whether the recipient is a detached session, which delays nothing until its node is killed. */
        public boolean isAsleep() {
            return behavior == Behavior.STAYS_AWAY && !isGateway();
        }

        boolean isGateway() {
            return role == Role.PLAIN_GATEWAY || role == Role.CONNECTOR_GATEWAY;
        }
    }

    final Kind kind;

    /** The recipient, or the user of the other server. */
    final Peer peer;

    private final World world;
    private final int bytesPerRead;
    private boolean isSlow;

    SlowRecipient(World world, Kind kind, Peer peer) {
        this.world = world;
        this.kind = kind;
        this.peer = peer;
        bytesPerRead = kind.behavior == Behavior.READS_SLOWLY ? world.any(List.of(100, 400, 2_000)) : 0;
    }

    /** Returns the size of a batch that fills the socket's buffers, and that the recipient cannot read in this time. */
    long backlogBytesFor(int millis) {
        return kind.behavior == Behavior.STAYS_AWAY
                ? 0
                : 2 * world.socketBufferBytes() + OVERSHOOT_BYTES + (long) bytesPerRead * millis / READ_INTERVAL_MILLIS;
    }

    /** Returns the recipient's name in the history. */
    public String name() {
        return peer.name;
    }

    public SimNode node() {
        return peer.node();
    }

    public boolean isSlow() {
        return isSlow;
    }

    /** Returns the standby on which the session of a sleeping recipient waits without a replica, or null. */
    public @Nullable String waitingOn() {
        String user = peer.account().split("@", -1)[0];
        SimCluster cluster = peer.cluster;
        return kind.isAsleep()
                ? cluster.waitingOn(kind.role == Role.OWN_DEVICE ? SecondDevice.nameOf(user) : user)
                : null;
    }

    public void begin() {
        world.trace(() -> peer.name + " becomes a " + kind);
        isSlow = true;
        if (kind.behavior == Behavior.STAYS_AWAY) {
            peer.stayAway(true);
        } else {
            read();
        }
        world.after(kind.maxSeconds * 1_000, kind.maxSeconds * 1_000, this::recover);
    }

    private void read() {
        if (isSlow) {
            if (kind.role == Role.OTHER_SERVER) {
                peer.cluster.inboundLinks().forEach(link -> link.socket().limitReading(bytesPerRead));
            } else {
                peer.limitReading(bytesPerRead);
            }
            world.after(READ_INTERVAL_MILLIS, READ_INTERVAL_MILLIS, this::read);
        }
    }

    public void recover() {
        if (!isSlow) {
            return;
        }
        world.trace(() -> peer.name + " is no longer a " + kind);
        isSlow = false;
        if (kind.behavior == Behavior.STAYS_AWAY) {
            peer.stayAway(false);
        } else if (kind.role == Role.OTHER_SERVER) {
            peer.cluster.inboundLinks().forEach(link -> link.socket().readFreely());
        } else {
            peer.readFreely();
        }
    }
}
