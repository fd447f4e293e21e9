package org.trestle.xmpp.lease;

import io.netty.util.NetUtil;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Row;
import org.trestle.protocol.connector.ProgramState;

/**
 * The replicated state of one address behind connectors. A lease never passes directly from one instance to another: it is
 * vacant in between, until the connections of the former holder have left the session directory.
 *
 * @param holder null while the lease is vacant
 * @param successor the only instance that may acquire the lease next, or an empty string if any may; it can
 *     be chosen while there is a holder, which must then yield
 * @param history the latest holders that have lost the lease, newest first
 */
public record Lease(
        @Nullable Holder holder, String successor, List<Standby> standbys, List<Ending> history, Pairing pairing) {
    public static final Lease UNUSED = new Lease(null, "", List.of(), List.of(), Pairing.NONE);

    /** How long an address may be without its standby. A program that cannot wait for its handshake restarts within that time. */
    public static final Duration STANDBY_RETURN_TIME = Duration.ofSeconds(30);

    public static final int MAX_HISTORY = 5;
    private static final VersionedEncoding ENCODING = new VersionedEncoding(1);

    /** A connector, and the IP address from which it has connected. */
    public record Instance(String name, String host) {
        public static String hostOf(InetSocketAddress peer) {
            return peer.getAddress() == null ? peer.getHostString() : NetUtil.toAddressString(peer.getAddress());
        }

        public void write(DataOutputStream out) throws IOException {
            out.writeUTF(name);
            out.writeUTF(host);
        }

        public static Instance read(DataInputStream in) throws IOException {
            return new Instance(in.readUTF(), in.readUTF());
        }
    }

    /**
     * @param session the ID of the client's or component's session
     * @param renewals how often the holder has come back over a new connection
     * @param isOverdue whether it has had no connection for so long that a standby may take over
     */
    public record Holder(
            Instance instance,
            String link,
            String session,
            Instant since,
            int renewals,
            boolean isOverdue,
            ProgramState program) {
        Holder renewedBy(Instance from) {
            return new Holder(from, link, session, since, renewals + 1, false, program);
        }

        public Holder withOverdue(boolean overdue) {
            return new Holder(instance, link, session, since, renewals, overdue, program);
        }

        Holder withProgram(ProgramState reported) {
            return new Holder(instance, link, session, since, renewals, isOverdue, reported);
        }

        public boolean isUnresponsive() {
            return program == ProgramState.UNRESPONSIVE;
        }
    }

    /** An instance that keeps asking a node for the lease. */
    public record Standby(Instance instance, NodeId node) {}

    public record Ending(Instance instance, String session, Instant time, Cause cause) {
        public Ending {
            time = time.truncatedTo(ChronoUnit.MILLIS); // An ending must equal its stored form.
        }

        public void write(DataOutputStream out) throws IOException {
            instance.write(out);
            out.writeUTF(session);
            out.writeLong(time.toEpochMilli());
            out.writeUTF(cause.name());
        }

        public static Ending read(DataInputStream in) throws IOException {
            return new Ending(
                    Instance.read(in), in.readUTF(), Instant.ofEpochMilli(in.readLong()), Cause.valueOf(in.readUTF()));
        }
    }

    /** Why a holder has lost the lease. Rows store these names. */
    public enum Cause {
        CLOSED,
        UNREACHABLE,
        SWITCHED,
        UNRESPONSIVE
    }

    public Lease {
        standbys = List.copyOf(standbys);
        history = List.copyOf(history);
    }

    public boolean isHeldBy(String session) {
        return holder != null && holder.session.equals(session);
    }

    public boolean wasHeldBy(String session) {
        return endingOf(session) != null;
    }

    /** Returns how this session has lost the lease, or null if it is not among the latest holders that have. */
    public @Nullable Ending endingOf(String session) {
        return history.stream()
                .filter(each -> each.session.equals(session))
                .findFirst()
                .orElse(null);
    }

    /** Returns whether an instance is active, or about to be. */
    public boolean isInUse() {
        return holder != null || !standbys.isEmpty();
    }

    /** Returns whether the lease is in use, or has been so recently that its history is still kept. */
    public boolean hasBeenInUse() {
        return isInUse() || !history.isEmpty();
    }

    /** Returns each waiting instance once, although it may ask several nodes. The holder's next stream is no standby. */
    public List<Instance> standbyInstances() {
        return standbys.stream()
                .map(Standby::instance)
                .filter(each -> holder == null || !each.name.equals(holder.instance.name))
                .distinct()
                .toList();
    }

    /** Returns the waiting connectors that have the holder's name. The holder's own next or previous stream is among them for a few seconds. */
    public List<Instance> namesakes() {
        return standbys.stream()
                .map(Standby::instance)
                .filter(each -> holder != null && each.name.equals(holder.instance.name))
                .distinct()
                .toList();
    }

    /** Returns whether the address has had a standby, which has been missing for {@link #STANDBY_RETURN_TIME}. */
    public boolean hasLostStandby(Instant now) {
        Instant seen = pairing.standbySeen();
        Instant limit = now.minus(STANDBY_RETURN_TIME);
        return seen != null
                && holder != null
                && standbyInstances().isEmpty()
                && seen.isBefore(limit)
                && holder.since.isBefore(limit);
    }

    public Lease withHolder(Holder next) {
        return new Lease(next, isHeldBy(next.session) ? successor : "", standbys, history, pairing);
    }

    public Lease withPairing(Pairing next) {
        return new Lease(holder, successor, standbys, history, next);
    }

    /** Returns whether the holder must release the lease, because its successor is ready. */
    public boolean isYielding() {
        return holder != null && !successor.isEmpty();
    }

    public Lease yieldingTo(String next) {
        return new Lease(holder, next, standbys, history, pairing.withSwitch(null));
    }

    Lease withStandby(Standby added) {
        return new Lease(
                holder,
                successor,
                Stream.concat(standbys.stream(), Stream.of(added)).distinct().toList(),
                history,
                pairing);
    }

    /** Removes standbys. A successor that no longer waits loses its reservation. */
    public Lease withoutStandbys(Predicate<Standby> isGone) {
        List<Standby> rest = standbys.stream().filter(isGone.negate()).toList();
        boolean isReserved = rest.stream().anyMatch(each -> each.instance.name.equals(successor));
        return new Lease(holder, isReserved ? successor : "", rest, history, pairing);
    }

    /** @param next the name of a standby, or an empty string to keep the successor that has been chosen, if any */
    public Lease vacated(Cause cause, Instant time, String next) {
        if (holder == null) {
            return this;
        }
        Cause actual = holder.isUnresponsive() ? Cause.UNRESPONSIVE : isYielding() ? Cause.SWITCHED : cause;
        Ending ending = new Ending(holder.instance, holder.session, time, actual);
        return new Lease(
                null,
                next.isEmpty() ? successor : next,
                standbys,
                Stream.concat(Stream.of(ending), history.stream())
                        .limit(MAX_HISTORY)
                        .toList(),
                pairing.withSwitch(null).withStopping(false));
    }

    byte[] encode() {
        return ENCODING.write(out -> {
            out.writeBoolean(holder != null);
            if (holder != null) {
                holder.instance.write(out);
                out.writeUTF(holder.link);
                out.writeUTF(holder.session);
                out.writeLong(holder.since.toEpochMilli());
                out.writeInt(holder.renewals);
                out.writeBoolean(holder.isOverdue);
            }
            out.writeUTF(successor);
            out.writeByte(standbys.size());
            for (Standby standby : standbys) {
                standby.instance.write(out);
                out.writeUTF(standby.node.value());
            }
            out.writeByte(history.size());
            for (Ending ending : history) {
                ending.write(out);
            }
            boolean hasPairing = !pairing.equals(Pairing.NONE);
            if (holder != null && (hasPairing || holder.program != ProgramState.UNKNOWN)) {
                out.writeUTF(holder.program.name());
            }
            if (hasPairing) {
                pairing.write(out);
            }
        });
    }

    static Lease of(@Nullable Row row) {
        return row == null ? UNUSED : ENCODING.read(row.value(), Lease::read);
    }

    private static Lease read(DataInputStream in) throws IOException {
        Holder holder = in.readBoolean()
                ? new Holder(
                        Instance.read(in),
                        in.readUTF(),
                        in.readUTF(),
                        Instant.ofEpochMilli(in.readLong()),
                        in.readInt(),
                        in.readBoolean(),
                        ProgramState.UNKNOWN)
                : null;
        String successor = in.readUTF();
        List<Standby> standbys = new ArrayList<>();
        for (int left = in.readUnsignedByte(); left > 0; left--) {
            standbys.add(new Standby(Instance.read(in), new NodeId(in.readUTF())));
        }
        List<Ending> history = new ArrayList<>();
        for (int left = in.readUnsignedByte(); left > 0; left--) {
            history.add(Ending.read(in));
        }
        if (holder != null && in.available() > 0) {
            holder = holder.withProgram(ProgramState.valueOf(in.readUTF()));
        }
        return new Lease(holder, successor, standbys, history, in.available() > 0 ? Pairing.read(in) : Pairing.NONE);
    }
}
