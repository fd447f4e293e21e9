package org.trestle.cluster.membership;

import java.time.Instant;
import java.util.List;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.pki.InviteToken;
import org.trestle.cluster.pki.StoredInvite;
import org.trestle.cluster.takeover.Takeover;

/**
 * The new cluster's record of a member of the superseded cluster. It exists until that node has rejoined, or an operator
 * has given it up.
 *
 * @param id the node's ID in the superseded cluster
 * @param caFingerprint identifies the superseded cluster
 * @param proof the signed {@link Takeover}
 * @param token the node's invitation
 * @param joinsAtOnce whether an operator has already decided against the node's history
 * @param isNotified whether the cluster sends its notice, which fences the node. After a recovery, that needs an operator's order
 */
record FormerMemberRow(
        NodeId id,
        String name,
        NodeAddress address,
        Placement placement,
        String caFingerprint,
        byte[] proof,
        InviteToken token,
        boolean joinsAtOnce,
        boolean isNotified) {
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);
    private static final String PREFIX = "former/";

    /** A lost site may return at any time, so its invitations end only with these rows. */
    private static final Instant NEVER = Instant.parse("9999-01-01T00:00:00Z");

    static boolean isKey(String key) {
        return key.startsWith(PREFIX);
    }

    static List<FormerMemberRow> all(Tables tables) {
        return tables.rows(MembershipMetadataTable.TABLE).stream()
                .filter(row -> isKey(row.key()))
                .map(row -> FORMAT.read(
                        row.value(),
                        in -> new FormerMemberRow(
                                new NodeId(row.key().substring(PREFIX.length())),
                                in.readUTF(),
                                NodeAddress.parse(in.readUTF(), 1),
                                new Placement(in.readUTF(), in.readBoolean()),
                                in.readUTF(),
                                VersionedEncoding.bytes(in),
                                InviteToken.parse(in.readUTF()),
                                in.available() > 0 && in.readBoolean(),
                                in.available() == 0 || in.readBoolean())))
                .toList();
    }

    boolean isRecovery() {
        return Takeover.ofStored(proof).isRecovery();
    }

    /** A recovery gives its machines up, and they may be in other hands by now. They get no invitation unless an operator asks. */
    boolean isInvited() {
        return joinsAtOnce || !isRecovery();
    }

    /** Returns the record of a node that now belongs to the cluster with this CA, and must leave it. */
    FormerMemberRow joiningAtOnceFrom(String rivalCa) {
        return new FormerMemberRow(id, name, address, placement, rivalCa, proof, token, true, true);
    }

    /** Adds this record to the change, with another value of {@link #isNotified}. */
    void setNotified(Change.Builder change, boolean now) {
        Row row =
                new FormerMemberRow(id, name, address, placement, caFingerprint, proof, token, joinsAtOnce, now).row();
        change.put(row.table(), row.key(), row.value());
    }

    /** Returns the row of the unused invitation. */
    Row invitationRow() {
        StoredInvite stored = token.stored(NEVER);
        byte[] value = new MembershipMetadataTable.Invitation(stored.id(), stored.digest(), NEVER, null).encode();
        return new Row(MembershipMetadataTable.TABLE, MembershipMetadataTable.invitationKey(token.id()), value, 0);
    }

    Row row() {
        byte[] value = FORMAT.write(out -> {
            out.writeUTF(name);
            out.writeUTF(address.toString());
            out.writeUTF(placement.site());
            out.writeBoolean(placement.witness());
            out.writeUTF(caFingerprint);
            VersionedEncoding.bytes(out, proof);
            out.writeUTF(token.encode());
            out.writeBoolean(joinsAtOnce);
            out.writeBoolean(isNotified);
        });
        return new Row(MembershipMetadataTable.TABLE, PREFIX + id, value, 0);
    }

    /** Adds the deletion of this record and its invitation to the change. */
    void delete(Change.Builder change) {
        change.delete(MembershipMetadataTable.TABLE, PREFIX + id)
                .delete(MembershipMetadataTable.TABLE, MembershipMetadataTable.invitationKey(token.id()));
    }
}
