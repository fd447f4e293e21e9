package org.trestle.feature.roster;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.task.ClusterTask;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.xmpp.endpoint.DeliveryServices;
import org.trestle.xmpp.endpoint.StanzaRouter;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.policy.LocalDomains;

/**
 * Cancels the subscriptions between a deleted account and its contacts. The account's own roster is deleted in
 * the same command as the account. The leader then updates the contacts' rosters immediately, and the other nodes do so
 * shortly afterwards in case the leader has failed. Each update is conditional, so repeating it has no effect.
 */
final class DeletedRosterHandler {

    private final Cluster cluster;
    private final Timers timers;
    private final LocalDomains domains;
    private final RosterStore rosters;
    private final StanzaRouter router;
    private final DeliveryServices delivery;

    DeletedRosterHandler(FeatureServices services, StanzaRouter router, RosterStore rosters) {
        this.router = router;
        this.delivery = services.delivery();
        this.cluster = services.cluster();
        this.timers = services.timers();
        this.domains = services.domains();
        this.rosters = rosters;
    }

    /**
     * Handles a change of a roster row. Runs on the thread that applies the log, and moves to another thread before it
     * reads or commits.
     */
    void changed(@Nullable Row before, @Nullable Row after) {
        if (before == null || after != null || !(Jid.parse(before.key()) instanceof BareJid account)) {
            return;
        }
        RosterStore.VersionedRoster last = rosters.decoded(account, before);
        if (last != null) {
            ClusterTask.once(cluster, timers, () -> {
                notifyOtherServers(account, last.roster());
                end(account, last.roster());
            });
        }
    }

    /**
     * Sends subscription cancellations to the deleted account's contacts on other servers. Every node does so, because
     * none can tell whether another one has, and a server ignores a duplicate (RFC 6121 3.2.3 and 3.3.3). A subscription
     * of a new account with the same name is kept.
     */
    private void notifyOtherServers(BareJid account, Roster last) {
        Roster current = rosters.of(account).roster();
        for (Contact contact : last.contacts()) {
            if (contact.state() != SubscriptionState.NONE
                    && current.contact(contact.jid()).state() == SubscriptionState.NONE
                    && delivery.remoteDomains().isRemote(contact.jid().domain())) {
                router.route(Presence.of(Presence.Type.UNSUBSCRIBE, account, contact.jid()), null);
                router.route(Presence.of(Presence.Type.UNSUBSCRIBED, account, contact.jid()), null);
            }
        }
    }

    private void end(BareJid account, Roster last) {
        CompletionStage<?> steps = CompletableFuture.completedFuture(null);
        for (Contact contact : last.contacts()) {
            if (contact.jid() instanceof BareJid other && domains.test(other.domain())) {
                steps = steps.thenCompose(done -> unsubscribe(other, account));
            }
        }
    }

    /**
     * Cancels a contact's subscriptions with the deleted account. If the account has been recreated in the meantime and
     * has a subscription with this contact, that subscription is kept.
     */
    private CompletionStage<RosterUpdate> unsubscribe(BareJid other, BareJid account) {
        return rosters.change(other, null, (roster, none) -> {
            if (rosters.of(account).roster().contact(other).state() != SubscriptionState.NONE) {
                return RosterUpdate.of(roster, none);
            }
            Roster left = SubscriptionTransitions.received(
                            roster, account, Presence.Type.UNSUBSCRIBE, SubscriptionStanzaPayload.NOTHING)
                    .roster();
            return RosterUpdate.of(
                    SubscriptionTransitions.received(
                                    left, account, Presence.Type.UNSUBSCRIBED, SubscriptionStanzaPayload.NOTHING)
                            .roster(),
                    none);
        });
    }
}
