package org.trestle.feature.invitation;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.AccessGrant;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.NodeHooks;
import org.trestle.auth.accounts.AdministratorCredential;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.task.ClusterTask;
import org.trestle.feature.register.RegisterFeature;
import org.trestle.feature.roster.RosterFeature;

/** Registers invitation and reset links with the node. */
public final class InvitationCapability {
    /** Backups omit the links, because a restore would otherwise revive those that were used or revoked since. */
    public static final Capability<Parts> DECLARATION = Capability.builder(Parts.class)
            .feature((earlier, parts) -> new InvitationFeature(
                    Capability.find(earlier, RosterFeature.class),
                    Capability.find(earlier, RegisterFeature.class),
                    parts))
            .commands(
                    "xmpp user reset, xmpp invite",
                    InvitationCommands::definitions,
                    (node, parts) -> new InvitationCommands(node, store(node), domain -> origin(node, parts, domain)))
            .install(InvitationCapability::install)
            .settings(InvitationCommands::settings)
            .liveTable(InvitationStore.TABLE, "A link that was used or revoked after the backup would work again.")
            .liveTable(InvitationStore.ACCOUNTS, "It is an index of the invitation and reset links, which are omitted.")
            .access(InvitationCapability::grantsOf, InvitationStore.TABLE, InvitationStore.ACCOUNTS)
            .limits(() -> List.of(InvitationAdHocCommands.INVITATIONS, InvitationRedeemer.INVALID_INVITATIONS))
            .build();

    private static final Duration CLEANUP_INTERVAL = Duration.ofMinutes(10);

    private InvitationCapability() {}

    /** @param operatorUrl supplies the address that an operator has set for people outside, or null */
    public record Parts(Supplier<@Nullable String> operatorUrl) {}

    /** Returns the open links that reset the account's password, or that it has created. */
    private static List<AccessGrant> grantsOf(NodeContext node, String jid) {
        List<AccessGrant> grants = new ArrayList<>();
        for (InvitationStore.Stored stored : store(node).list()) {
            Invitation link = stored.invitation();
            Invitation.Issuer issuer = link.issuer();
            AdministratorCredential creator = link.creator();
            if ((issuer != null && issuer.jid().equals(jid))
                    || (creator != null && creator.name().equals(jid))) {
                // Each of these links depends on a credential of the account, so a logout ends it for good.
                grants.add(new AccessGrant(
                        AccessGrant.Kind.LINK,
                        stored.id(),
                        link.kind().value() + (link.account() == null ? "" : " " + link.account()) + ", until "
                                + link.expires(),
                        () -> node.accounts().revocations().revoke(jid, null)));
            }
        }
        return grants;
    }

    /** Returns a test of whether an open link names a bare JID, which nobody else may then choose. */
    public static Predicate<String> reservedNames(NodeContext node) {
        InvitationStore store = store(node);
        return jid -> store.forAccount(jid) != null;
    }

    private static InvitationStore store(NodeContext node) {
        return new InvitationStore(node.cluster(), node.accounts(), node.timers()::now);
    }

    private static @Nullable String origin(NodeContext node, Parts parts, String domain) {
        String url = parts.operatorUrl().get();
        return url == null ? node.origin().certified(domain) : url;
    }

    private static void install(NodeContext node, Parts parts) {
        Cluster cluster = node.cluster();
        InvitationStore store = store(node);
        NodeHooks hooks = node.hooks();
        hooks.addRoute(new InvitationRoute(new InvitationRedeemer(cluster, node.accounts(), store, node.timers())));
        hooks.parts().provide(InvitationAdHocCommands.LinkOrigin.class, domain -> origin(node, parts, domain));
        InvitationStore confirmed = new InvitationStore(cluster, node.accounts(), node.timers()::confirmedNow);
        ClusterTask cleanup = new ClusterTask(
                cluster,
                node.timers(),
                new BackgroundTaskHealth("invitation-cleanup", node.metrics()),
                () -> !store.isEmpty(),
                confirmed::deleteEnded);
        cleanup.repeatEvery(CLEANUP_INTERVAL);
        // An invitation whose name an operator has used must not work again when that account is deleted.
        hooks.closeWithNode("watch of invited names", cluster.tables().watch("users", (before, after) -> {
            if (before == null
                    && after != null
                    && cluster.tables().get(InvitationStore.ACCOUNTS, after.key()) != null) {
                cleanup.request(Duration.ZERO);
            }
        }));
        hooks.closeWithNode("cleanup of invitations", cleanup);
    }
}
