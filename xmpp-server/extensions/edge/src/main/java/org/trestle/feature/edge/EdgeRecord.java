package org.trestle.feature.edge;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Row;
import org.trestle.edge.protocol.TunnelIdentity;

/**
 * An enrolled edge proxy, as the replicated state stores it.
 *
 * @param address the edge's tunnel port, to which every node connects
 * @param fingerprint the SHA-256 of the edge's certificate
 * @param clusterIdentity the key with which the nodes authenticate to this edge; it is used for nothing else
 * @param draining whether the edge refuses new clients and allocations
 */
public record EdgeRecord(
        String name, InetSocketAddress address, String fingerprint, TunnelIdentity clusterIdentity, boolean draining) {
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    public EdgeRecord withDraining(boolean value) {
        return new EdgeRecord(name, address, fingerprint, clusterIdentity, value);
    }

    /**
     * Returns whether both records describe the same enrollment, that is, were created by the same run of {@code edge
     * add}.
     */
    public boolean isSameEnrollment(EdgeRecord other) {
        return withDraining(other.draining).equals(other);
    }

    /** Returns the edge proxy's IP address on the side that faces the internal network. */
    public String host() {
        return NetUtil.toAddressString(address.getAddress());
    }

    /** Returns the tunnel's address and port for messages. */
    public String endpoint() {
        return NetUtil.toSocketAddressString(host(), address.getPort());
    }

    byte[] encode() {
        return FORMAT.write(out -> {
            VersionedEncoding.bytes(out, address.getAddress().getAddress());
            out.writeShort(address.getPort());
            out.writeUTF(fingerprint);
            clusterIdentity.write(out);
            out.writeBoolean(draining);
        });
    }

    static EdgeRecord decode(Row row) {
        return FORMAT.read(
                row.value(),
                in -> new EdgeRecord(
                        row.key(),
                        new InetSocketAddress(
                                InetAddress.getByAddress(VersionedEncoding.bytes(in)), in.readUnsignedShort()),
                        in.readUTF(),
                        TunnelIdentity.read(in),
                        in.readBoolean()));
    }
}
