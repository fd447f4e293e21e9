package org.trestle.operations.cluster;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.AccessGrant;
import org.trestle.admin.capability.NodeContext;
import org.trestle.auth.accounts.AdministratorCredential;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.membership.MembershipMetadataTable;
import org.trestle.cluster.membership.MembershipMetadataTable.Invitation;
import org.trestle.cluster.pki.InviteToken;
import org.trestle.cluster.task.ClusterTask;

/**
 * Records who has created each invitation for a node, and revokes the invitation when that credential ends. The admission of
 * nodes knows nothing about accounts, so it cannot check this itself. Thread-safe.
 */
public final class NodeInvitationCreators {
    static final String TABLE = ".node-invitation-creators";
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);
    private static final Duration CLEANUP_INTERVAL = Duration.ofMinutes(1);

    private final NodeContext node;
    private final Tables tables;

    public NodeInvitationCreators(NodeContext node) {
        this.node = node;
        this.tables = node.cluster().tables();
    }

    static void install(NodeContext node) {
        Tables tables = node.cluster().tables();
        ClusterTask cleanup = new ClusterTask(
                node.cluster(),
                node.timers(),
                new BackgroundTaskHealth("node-invitation-cleanup", node.metrics()),
                () -> tables.size(TABLE) > 0,
                new NodeInvitationCreators(node)::deleteEnded);
        cleanup.repeatEvery(CLEANUP_INTERVAL);
        List<ListenerRegistration> watches = List.of(
                node.accounts().revocations().watch(jid -> cleanup.request(Duration.ZERO)),
                node.accounts().onDeleted(jid -> cleanup.request(Duration.ZERO)),
                tables.watch("operators", (before, after) -> cleanup.request(Duration.ZERO)),
                tables.watch(TABLE, (before, after) -> cleanup.request(Duration.ZERO)));
        node.hooks().closeWithNode("cleanup of invitations for nodes", () -> {
            watches.forEach(ListenerRegistration::close);
            cleanup.close();
        });
    }

    /** Records the caller of a command as the creator of a token, which must not be shown before this completes. */
    public CompletionStage<?> record(String token, String caller) {
        AdministratorCredential creator = AdministratorCredential.of(tables, node.accounts(), caller);
        return tables.commit(Change.of()
                .put(TABLE, InviteToken.parse(token).id(), FORMAT.write(creator::encode))
                .build());
    }

    /** Returns the open invitations from a node's own socket or from an earlier release. */
    public List<Invitation> withoutCreator() {
        return open().filter(invitation -> creatorOf(invitation.id()) == null).toList();
    }

    List<AccessGrant> grantsOf(String jid) {
        return open().filter(invitation -> {
                    AdministratorCredential creator = creatorOf(invitation.id());
                    return creator != null && creator.name().equals(jid);
                })
                .map(invitation -> new AccessGrant(
                        AccessGrant.Kind.NODE_INVITATION,
                        invitation.id(),
                        "until " + invitation.expires(),
                        () -> tables.commit(MembershipMetadataTable.revokeInvitation(Change.of(), invitation.id())
                                .build())))
                .toList();
    }

    private Stream<Invitation> open() {
        return MembershipMetadataTable.invitations(tables).stream()
                .filter(invitation -> invitation.usedBy() == null
                        && node.timers().confirmedNow().isBefore(invitation.expires()));
    }

    private @Nullable AdministratorCredential creatorOf(String id) {
        Row row = tables.get(TABLE, id);
        return row == null ? null : FORMAT.read(row.value(), AdministratorCredential::decode);
    }

    private CompletionStage<Boolean> deleteEnded() {
        // An invitation is older than its row here, so the rows must be read first.
        List<Row> rows = List.copyOf(tables.rows(TABLE));
        Set<String> open = open().map(Invitation::id).collect(Collectors.toSet());
        Change.Builder change = Change.of();
        for (Row row : rows) {
            if (!open.contains(row.key())) {
                change.delete(TABLE, row.key());
            } else if (FORMAT.read(row.value(), AdministratorCredential::decode).isRevoked(tables, node.accounts())) {
                MembershipMetadataTable.revokeInvitation(change, row.key()).delete(TABLE, row.key());
            }
        }
        return change.build().ops().isEmpty()
                ? CompletableFuture.completedFuture(false)
                : tables.commit(change.build()).thenApply(outcome -> false);
    }
}
