package org.trestle.cluster.membership;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/**
 * The rows of the replicated table {@value #TABLE}, which holds the cluster's membership metadata. These rows belong to
 * one cluster and are never copied to another.
 */
public final class MembershipMetadataTable {
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** The name of the replicated table that holds the membership metadata. */
    public static final String TABLE = "cluster";

    /** The key of the cluster's CA, including its private key, so that every member can admit nodes. */
    public static final String CA = "ca";

    /** The key of the row that records that an operator initialized the cluster. */
    public static final String CLUSTERED = "clustered";

    /** Key of the bundle of certificates whose holders may join without a token. */
    public static final String TRUST = "trust";

    private static final String INVITATION = "invitation/";
    private static final String JOINING = "joining/";
    private static final String REMOVED = "removed/";

    /**
     * An invitation without its secret.
     *
     * @param digest the SHA-256 of the secret in hexadecimal
     * @param usedBy the only node that may join with it, once that node has started joining
     */
    public record Invitation(
            String id,
            String digest,
            Instant expires,
            @Nullable NodeId usedBy) {
        byte[] encode() {
            return FORMAT.write(out -> {
                out.writeUTF(digest);
                out.writeLong(expires.toEpochMilli());
                out.writeUTF(usedBy == null ? "" : usedBy.value());
            });
        }

        static Invitation decode(String id, byte[] value) {
            return FORMAT.read(value, in -> {
                String digest = in.readUTF();
                Instant expires = Instant.ofEpochMilli(in.readLong());
                String usedBy = in.readUTF();
                return new Invitation(id, digest, expires, usedBy.isEmpty() ? null : new NodeId(usedBy));
            });
        }

        /** The same invitation, bound to one node. */
        public Invitation usedBy(NodeId node) {
            return new Invitation(id, digest, expires, node);
        }

        @Override
        public String toString() {
            return "Invitation[id=" + id + ", expires=" + expires + ", usedBy=" + usedBy + "]";
        }
    }

    /**
     * A node that has been admitted. Members accept its connections even before it is a voter.
     *
     * @param until the time at which the admission lapses unless the node has become a member
     */
    public record Joining(NodeId id, String name, NodeAddress cluster, NodeAddress client, Instant until) {
        byte[] encode() {
            return FORMAT.write(out -> {
                out.writeUTF(name);
                out.writeUTF(cluster.toString());
                out.writeUTF(client.toString());
                out.writeLong(until.toEpochMilli());
            });
        }

        static Joining decode(NodeId id, byte[] value) {
            return FORMAT.read(
                    value,
                    in -> new Joining(
                            id,
                            in.readUTF(),
                            NodeAddress.parse(in.readUTF(), 1),
                            NodeAddress.parse(in.readUTF(), 1),
                            Instant.ofEpochMilli(in.readLong())));
        }
    }

    /**
     * A former member, recorded so that it can be informed if it returns.
     *
     * @param by the node on which the removal was performed
     */
    public record Removed(NodeId id, String name, Instant at, NodeId by) {
        byte[] encode() {
            return FORMAT.write(out -> {
                out.writeUTF(name);
                out.writeLong(at.toEpochMilli());
                out.writeUTF(by.value());
            });
        }

        static Removed decode(NodeId id, byte[] value) {
            return FORMAT.read(
                    value,
                    in -> new Removed(id, in.readUTF(), Instant.ofEpochMilli(in.readLong()), new NodeId(in.readUTF())));
        }
    }

    private MembershipMetadataTable() {}

    static String invitationKey(String id) {
        return INVITATION + id;
    }

    static String joiningKey(NodeId id) {
        return JOINING + id;
    }

    static String removedKey(NodeId id) {
        return REMOVED + id;
    }

    /** Whether an operator ran {@code initialize} here, or this node joined a cluster. */
    public static boolean clustered(Tables tables) {
        return tables.get(TABLE, CLUSTERED) != null;
    }

    /** The row of an invitation, or null. */
    public static @Nullable Row invitationRow(Tables tables, String id) {
        return tables.get(TABLE, invitationKey(id));
    }

    /** Adds the deletion of an invitation to a change. */
    public static Change.Builder revokeInvitation(Change.Builder change, String id) {
        return change.delete(TABLE, invitationKey(id));
    }

    /** Returns all stored invitations. */
    public static List<Invitation> invitations(Tables tables) {
        List<Invitation> found = new ArrayList<>();
        for (Row row : tables.rows(TABLE)) {
            if (row.key().startsWith(INVITATION)) {
                found.add(Invitation.decode(row.key().substring(INVITATION.length()), row.value()));
            }
        }
        return found;
    }

    /** Returns all nodes that were admitted and have not finished joining. */
    public static List<Joining> joining(Tables tables) {
        List<Joining> found = new ArrayList<>();
        for (Row row : tables.rows(TABLE)) {
            if (row.key().startsWith(JOINING)) {
                found.add(Joining.decode(new NodeId(row.key().substring(JOINING.length())), row.value()));
            }
        }
        return found;
    }

    /**
     * Returns a change that deletes the row which lists a node as admitted but still joining. The change is empty if
     * there is no such row.
     */
    public static Change settled(Tables tables, NodeId node) {
        Row row = tables.get(TABLE, joiningKey(node));
        return row == null
                ? Change.of().build()
                : Change.of().delete(TABLE, row.key(), row.version()).build();
    }

    /** Returns the recorded removals, most recent first. */
    public static List<Removed> removed(Tables tables) {
        List<Removed> found = new ArrayList<>();
        for (Row row : tables.rows(TABLE)) {
            if (row.key().startsWith(REMOVED)) {
                found.add(Removed.decode(new NodeId(row.key().substring(REMOVED.length())), row.value()));
            }
        }
        found.sort(Comparator.comparing(Removed::at).reversed());
        return found;
    }

    /** Returns when and where a node was removed, or null if no removal is recorded. */
    public static @Nullable Removed removed(Tables tables, NodeId node) {
        Row row = tables.get(TABLE, removedKey(node));
        return row == null ? null : Removed.decode(node, row.value());
    }
}
