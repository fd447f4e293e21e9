package org.trestle.server;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.cluster.api.RpcCodec;
import org.trestle.cluster.api.RpcMethod;
import org.trestle.xmpp.endpoint.Backlog;
import org.trestle.xmpp.policy.MemoryLimits;

/**
 * What one node, or the whole cluster, holds for one recipient.
 *
 * @param address the full JID of a session, or the domain of a component or another server
 * @param inQueues the stanzas that the senders' nodes keep for a component, or that the links to another server hold
 * @param inConnections the output of the recipient's sessions and connections, which includes the stanzas from rooms
 * @param ofInstances the parts of {@code inConnections} that belong to the instances of a pool, by their names
 * @param isLasting whether a {@link BacklogMonitor} regards the backlog as lasting
 */
public record RecipientBacklog(
        Kind kind,
        String address,
        Backlog inQueues,
        Backlog inConnections,
        Map<String, Backlog> ofInstances,
        boolean isLasting) {
    /** The RPC that returns a node's backlogs for components and service accounts. */
    public static final RpcMethod<RpcCodec.None, List<RecipientBacklog>> RPC = new RpcMethod<>(
            "service-backlogs", RpcCodec.NONE, new RpcCodec<>(RecipientBacklog::encode, RecipientBacklog::decode));

    private static final VersionedEncoding ENCODING = new VersionedEncoding(1);
    private static final int MAX_SHOWN_ADDRESS_CHARS = 255;

    /** The kinds of recipients. Their names are part of the RPC. */
    public enum Kind {
        COMPONENT("component"),
        SERVICE_ACCOUNT("service account"),
        SERVER("server"),
        CLIENT("client");

        private final String label;

        Kind(String label) {
            this.label = label;
        }

        /** Returns whether the operator runs such recipients. Outsiders control the others. */
        public boolean isService() {
            return this == COMPONENT || this == SERVICE_ACCOUNT;
        }
    }

    public static RecipientBacklog inQueue(Kind kind, String address, Backlog backlog) {
        return new RecipientBacklog(kind, address, backlog, Backlog.NONE, Map.of(), false);
    }

    /** A sender's node keeps a stanza until the connection confirms it, so the two parts overlap. */
    public Backlog total() {
        return inQueues.max(inConnections);
    }

    /** Returns whether more waits than the few stanzas that a suspended phone or an unreachable domain collects. */
    public boolean isLarge() {
        return total().bytes() >= MemoryLimits.SMALL_BACKLOG_BYTES;
    }

    public RecipientBacklog plus(RecipientBacklog other) {
        Map<String, Backlog> instances = new TreeMap<>(ofInstances);
        other.ofInstances.forEach((name, backlog) -> instances.merge(name, backlog, Backlog::plus));
        return new RecipientBacklog(
                kind,
                address,
                inQueues.plus(other.inQueues),
                inConnections.plus(other.inConnections),
                instances,
                isLasting || other.isLasting);
    }

    public RecipientBacklog asLasting() {
        return new RecipientBacklog(kind, address, inQueues, inConnections, ofInstances, true);
    }

    /** Returns the backlogs of the instances that have reached {@link Backlog#LASTING_AGE}, by their names. */
    public Map<String, Backlog> ofSlowInstances() {
        Map<String, Backlog> slow = new TreeMap<>(ofInstances);
        slow.values().removeIf(each -> !each.hasAge(Backlog.LASTING_AGE));
        return slow;
    }

    /** Names the recipient and its slow instances. A client chooses its resource, so the address is quoted. */
    public String name() {
        String instances = ofSlowInstances().keySet().stream()
                .map(each -> "instance " + TerminalEscaper.of(each))
                .collect(Collectors.joining(", "));
        return "the " + kind.label + " "
                + (kind == Kind.CLIENT
                        ? TerminalEscaper.quoted(address, MAX_SHOWN_ADDRESS_CHARS)
                        : TerminalEscaper.of(address))
                + (instances.isEmpty() ? "" : " (" + instances + ")");
    }

    /** Returns what the operator should do. It does not repeat the address, which must not become part of a command. */
    public String remedy() {
        return switch (kind) {
            case COMPONENT ->
                "check that its program runs and keeps up, or send it less; \"xmpp callbridge status\" shows its connections and its response time";
            case SERVICE_ACCOUNT -> "check that its program runs and keeps up; \"xmpp sessions\" shows its connection";
            case SERVER ->
                "\"xmpp federation links\" shows whether it is slow or unreachable; tell its operator, or send it less";
            case CLIENT -> "only this client is affected; \"xmpp sessions\" shows its connection";
        };
    }

    public static byte[] encode(Collection<RecipientBacklog> all) {
        return ENCODING.write(out -> {
            out.writeInt(all.size());
            for (RecipientBacklog each : all) {
                out.writeUTF(each.kind.name());
                out.writeUTF(each.address);
                write(out, each.inQueues);
                write(out, each.inConnections);
                out.writeInt(each.ofInstances.size());
                for (Map.Entry<String, Backlog> instance : each.ofInstances.entrySet()) {
                    out.writeUTF(instance.getKey());
                    write(out, instance.getValue());
                }
                out.writeBoolean(each.isLasting);
            }
        });
    }

    private static void write(DataOutputStream out, Backlog backlog) throws IOException {
        out.writeLong(backlog.stanzas());
        out.writeLong(backlog.bytes());
        out.writeLong(backlog.age().toMillis());
    }

    public static List<RecipientBacklog> decode(byte[] bytes) {
        return ENCODING.read(bytes, in -> {
            List<RecipientBacklog> all = new ArrayList<>();
            for (int left = in.readInt(); left > 0; left--) {
                all.add(new RecipientBacklog(
                        Kind.valueOf(in.readUTF()),
                        in.readUTF(),
                        read(in),
                        read(in),
                        readInstances(in),
                        in.readBoolean()));
            }
            return all;
        });
    }

    private static Map<String, Backlog> readInstances(DataInputStream in) throws IOException {
        Map<String, Backlog> instances = new TreeMap<>();
        for (int left = in.readInt(); left > 0; left--) {
            instances.put(in.readUTF(), read(in));
        }
        return instances;
    }

    private static Backlog read(DataInputStream in) throws IOException {
        return new Backlog(in.readLong(), in.readLong(), Duration.ofMillis(in.readLong()));
    }
}
