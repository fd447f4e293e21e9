package org.trestle.operations.floating;

import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.NodeId;

/**
 * The RPC with which a node reports changes of its connections to another node.
 *
 * @param epoch the sender's epoch
 * @param number increases with each update that the sender's process sends
 * @param previous the number of the update on which this one builds, or {@link #NONE} if it replaces all earlier ones
 * @param changes tells for each connection whether it has opened or closed
 */
record EndpointUpdate(NodeId node, long epoch, long number, long previous, Map<TcpEndpoints, Boolean> changes) {
    static final String SUBJECT = "connection-endpoints";
    static final long NONE = 0;

    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    byte[] encode() {
        return FORMAT.write(out -> {
            out.writeUTF(node.value());
            out.writeLong(epoch);
            out.writeLong(number);
            out.writeLong(previous);
            out.writeInt(changes.size());
            for (Map.Entry<TcpEndpoints, Boolean> change : changes.entrySet()) {
                TcpEndpoints.write(out, change.getKey().server());
                TcpEndpoints.write(out, change.getKey().peer());
                out.writeBoolean(change.getValue());
            }
        });
    }

    static EndpointUpdate decode(byte[] bytes) {
        return FORMAT.read(bytes, in -> {
            NodeId node = new NodeId(in.readUTF());
            long epoch = in.readLong();
            long number = in.readLong();
            long previous = in.readLong();
            Map<TcpEndpoints, Boolean> changes = new LinkedHashMap<>();
            // The connections share the few server endpoints, which saves memory.
            Map<InetSocketAddress, InetSocketAddress> servers = new HashMap<>();
            for (int left = in.readInt(); left > 0; left--) {
                InetSocketAddress server = servers.computeIfAbsent(TcpEndpoints.read(in), first -> first);
                changes.put(new TcpEndpoints(server, TcpEndpoints.read(in)), in.readBoolean());
            }
            return new EndpointUpdate(node, epoch, number, previous, changes);
        });
    }
}
