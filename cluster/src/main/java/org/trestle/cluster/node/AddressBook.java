package org.trestle.cluster.node;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.log.LogStatus;
import org.trestle.cluster.membership.AdmissionProtocol;
import org.trestle.cluster.membership.MembershipMetadataTable;
import org.trestle.cluster.state.ClusterState;
import org.trestle.cluster.state.MemberRecord;

/**
 * The names and addresses of the members. An entry here does not make a node a member; only the Raft configuration
 * does.
 *
 * <p>A member is looked up in three places, in this order:
 *
 * <ol>
 * <li>a temporary row, which is written when the member is admitted or reports a new address, and is deleted once the
 *     member has announced itself in the log;
 * <li>the member's announcement in the log;
 * <li>the member list file beside the log.
 * </ol>
 *
 * <p>A <em>hint</em> overrides the cluster address that is found in this way. The file supplies the first hints, because
 * it is newer than the snapshot with which a node starts, and an operator supplies more when all addresses have changed.
 * {@link MemberLocator} drops those that are wrong. Thread-safe.
 */
final class AddressBook {
    private final NodeId self;
    private final ClusterState state;
    private final Tables tables;
    private final Map<NodeId, AdmissionProtocol.Member> fromFile = new HashMap<>();
    private final Map<NodeId, NodeAddress> hints = new ConcurrentHashMap<>();

    AddressBook(NodeId self, ClusterState state, Tables tables, List<AdmissionProtocol.Member> fromFile) {
        this.self = self;
        this.state = state;
        this.tables = tables;
        fromFile.forEach(member -> this.fromFile.put(member.id(), member));
        fromFile.forEach(member -> hints.put(member.id(), member.cluster()));
    }

    void addHints(Map<NodeId, NodeAddress> addresses) {
        hints.putAll(addresses);
    }

    @Nullable
    NodeAddress hint(NodeId node) {
        return hints.get(node);
    }

    /** Returns false if the hint has been replaced meanwhile. */
    boolean dropHint(NodeId node, NodeAddress hint) {
        return hints.remove(node, hint);
    }

    boolean hasUnrecordedHint(NodeId node) {
        NodeAddress hint = hints.get(node);
        AdmissionProtocol.@Nullable Member recorded = hint == null ? null : recorded(node);
        return recorded != null && !recorded.cluster().equals(hint);
    }

    /** Drops the hints that the log has made redundant. Call this only while the node serves, and its state is current. */
    void dropRecordedHints() {
        hints.keySet().removeIf(node -> node.equals(self) || !hasUnrecordedHint(node));
    }

    /** Returns the node's name and the addresses at which to reach it, or null if they are unknown. */
    AdmissionProtocol.@Nullable Member find(NodeId node) {
        AdmissionProtocol.@Nullable Member recorded = recorded(node);
        NodeAddress hint = hints.get(node);
        return recorded == null || hint == null
                ? recorded
                : new AdmissionProtocol.Member(node, recorded.name(), hint, recorded.client());
    }

    /** Like {@link #find}, but ignores the hints. */
    AdmissionProtocol.@Nullable Member recorded(NodeId node) {
        for (MembershipMetadataTable.Joining joining : MembershipMetadataTable.joining(tables)) {
            if (joining.id().equals(node)) {
                return new AdmissionProtocol.Member(node, joining.name(), joining.cluster(), joining.client());
            }
        }
        MemberRecord record = state.member(node);
        if (record != null) {
            return new AdmissionProtocol.Member(node, record.name(), record.cluster(), record.client());
        }
        return fromFile.get(node);
    }

    /**
     * Returns the nodes to communicate with: the members and the joining nodes. Until this node is a voter, the result
     * also includes the nodes in the member list file.
     */
    List<AdmissionProtocol.Member> contacts(LogStatus status) {
        Set<NodeId> ids = new LinkedHashSet<>();
        boolean votes = false;
        for (LogStatus.Member member : status.members()) {
            ids.add(member.id());
            votes |= member.voting() && member.id().equals(self);
        }
        if (!votes) {
            ids.addAll(fromFile.keySet());
        }
        MembershipMetadataTable.joining(tables).forEach(joining -> ids.add(joining.id()));
        List<AdmissionProtocol.Member> contacts = new ArrayList<>();
        for (NodeId id : ids) {
            AdmissionProtocol.Member member = find(id);
            if (member != null) {
                contacts.add(member);
            }
        }
        return contacts;
    }

    /**
     * Returns the cluster address of each node in {@code contacts} except this node, for the transport's address book.
     */
    Map<NodeId, NodeAddress> addresses(List<AdmissionProtocol.Member> contacts) {
        Map<NodeId, NodeAddress> addressesByNode = new LinkedHashMap<>();
        for (AdmissionProtocol.Member member : contacts) {
            if (!member.id().equals(self)) {
                addressesByNode.put(member.id(), member.cluster());
            }
        }
        return addressesByNode;
    }
}
