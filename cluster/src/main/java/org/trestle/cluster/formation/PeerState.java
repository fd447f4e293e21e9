package org.trestle.cluster.formation;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.io.VersionedEncoding;

/**
 * What a node reports to the peers that look for their cluster.
 *
 * @param process a random number that identifies the process. The node ID would not do, because machines that were made
 *     from one image can share it
 * @param data a digest of the data of a {@link Stage#STANDALONE} node, and otherwise empty
 * @param ca the fingerprint of the CA of the node's cluster
 * @param peers the node's {@link ConfiguredPeers#addresses}
 * @param members the addresses of the members of a {@link Stage#SERVING} node's cluster, and otherwise empty
 */
public record PeerState(
        long process,
        Stage stage,
        boolean witness,
        String data,
        String ca,
        List<NodeAddress> peers,
        List<NodeAddress> members) {
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** A node's relation to a cluster. The names are sent to other nodes. */
    public enum Stage {
        /** The node has not read its log yet. */
        STARTING,
        /** The node is in no cluster, and has no data. */
        NEW,
        /** The node has data from the time when it served alone. */
        STANDALONE,
        /** An operator has taken the node out of a cluster, and it has a copy of that cluster's data. */
        LEFT,
        /** The node is creating or joining a cluster. */
        JOINING,
        /** The node has the log of a cluster, but no quorum. */
        NO_QUORUM,
        /** The node is a member of a cluster that can admit nodes. */
        SERVING
    }

    public PeerState {
        peers = List.copyOf(peers);
        members = List.copyOf(members);
    }

    public boolean isMember() {
        return stage == Stage.NO_QUORUM || stage == Stage.SERVING;
    }

    public byte[] encode() {
        return FORMAT.write(out -> {
            out.writeLong(process);
            out.writeUTF(stage.name());
            out.writeBoolean(witness);
            out.writeUTF(data);
            out.writeUTF(ca);
            writeAddresses(out, peers);
            writeAddresses(out, members);
        });
    }

    public static PeerState decode(byte[] bytes) {
        return FORMAT.read(
                bytes,
                in -> new PeerState(
                        in.readLong(),
                        Stage.valueOf(in.readUTF()),
                        in.readBoolean(),
                        in.readUTF(),
                        in.readUTF(),
                        readAddresses(in),
                        readAddresses(in)));
    }

    private static void writeAddresses(DataOutputStream out, List<NodeAddress> addresses) throws IOException {
        out.writeShort(addresses.size());
        for (NodeAddress address : addresses) {
            out.writeUTF(address.toString());
        }
    }

    private static List<NodeAddress> readAddresses(DataInputStream in) throws IOException {
        List<NodeAddress> addresses = new ArrayList<>();
        for (int left = in.readUnsignedShort(); left > 0; left--) {
            addresses.add(NodeAddress.parse(in.readUTF(), 1));
        }
        return addresses;
    }
}
