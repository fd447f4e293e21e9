package org.trestle.feature.pubsub.store;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.trestle.admin.capability.AccessGrant;
import org.trestle.admin.capability.NodeContext;
import org.trestle.feature.pubsub.model.PubSubAffiliation;
import org.trestle.feature.pubsub.model.PubSubNode;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;

/** The access that an account has through its affiliations and subscriptions at the pubsub nodes of others. */
public final class PubSubAccess {
    private PubSubAccess() {}

    /** Reads the nodes that the index names. Blocks. */
    public static List<AccessGrant> grantsOf(NodeContext node, String jid) throws ConsoleException {
        PubSubStore store = new PubSubStore(node.cluster(), node.store(), node.timers());
        BareJid account = BareJid.of(jid);
        List<AccessGrant> grants = new ArrayList<>();
        for (PubSubIndexStore.Location location : store.index().nodesWithMembers(hash -> hash == jid.hashCode())) {
            if (location.account().equals(account)) {
                continue;
            }
            String rights = Await.done(
                            store.run(location.account(), null, Runnable::run, each -> rights(each, location, account)),
                            Await.CHANGE_TIMEOUT)
                    .result();
            if (!rights.isEmpty()) {
                grants.add(new AccessGrant(
                        AccessGrant.Kind.PUBSUB_NODE,
                        location.service() + " " + location.name(),
                        rights,
                        () -> store.run(
                                location.account(),
                                null,
                                Runnable::run,
                                each -> DeletedAccountPubSubCleaner.clean(each, location, jid::equals))));
            }
        }
        return grants;
    }

    private static String rights(
            AccountPubSubTransaction transaction, PubSubIndexStore.Location location, BareJid account)
            throws StanzaErrorException {
        PubSubNode node = new NodeRepository(transaction, location.service()).find(location.name());
        if (node == null) {
            return "";
        }
        List<String> rights = new ArrayList<>();
        PubSubAffiliation affiliation = node.affiliations().get(account);
        if (affiliation != null && affiliation != PubSubAffiliation.OUTCAST) {
            rights.add(affiliation.name().toLowerCase(Locale.ROOT).replace('_', '-'));
        }
        if (node.subscriptions().stream()
                .anyMatch(subscriber -> subscriber.bare().equals(account))) {
            rights.add("subscriber");
        }
        return String.join(", ", rights);
    }
}
