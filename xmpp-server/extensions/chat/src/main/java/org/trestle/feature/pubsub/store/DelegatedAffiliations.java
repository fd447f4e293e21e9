package org.trestle.feature.pubsub.store;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.callbridge.Gateway;
import org.trestle.auth.callbridge.GatewayPrivilege;
import org.trestle.auth.callbridge.GatewayStore;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.pubsub.model.PubSubAffiliation;
import org.trestle.feature.pubsub.model.PubSubNamespaces;
import org.trestle.feature.pubsub.model.PubSubNode;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;

/** Ends the affiliations that a gateway has set on a user's behalf when it loses the privilege for that. Thread-safe. */
record DelegatedAffiliations(Tables tables) {
    /** The nodes that the privileges of gateways cover. */
    static final Set<String> NODES = Set.of(PubSubNamespaces.BOOKMARKS, PubSubNamespaces.READ_MARKERS);

    /**
     * Decodes a node without the affiliations whose source has ended, and without their subscriptions. Every use of a node
     * begins here. Earlier releases have recorded no source, so a gateway's affiliation from them counts as delegated.
     */
    PubSubNode decode(String name, BareJid creator, byte[] value) {
        PubSubNode node = PubSubCodec.decodeNode(
                name, creator, value, holder -> NODES.contains(name) && gatewayOf(holder) != null);
        Set<Jid> ended = node.delegated().stream().filter(this::lacksPrivilege).collect(Collectors.toSet());
        if (ended.isEmpty()) {
            return node;
        }
        Map<Jid, PubSubAffiliation> affiliations = new LinkedHashMap<>(node.affiliations());
        affiliations.keySet().removeAll(ended);
        Set<Jid> subscriptions = new LinkedHashSet<>(node.subscriptions());
        subscriptions.removeIf(subscriber -> ended.contains(subscriber.bare()));
        return node.withMembers(affiliations, subscriptions);
    }

    private boolean lacksPrivilege(Jid holder) {
        Gateway gateway = gatewayOf(holder);
        return gateway == null || !gateway.has(GatewayPrivilege.PUBSUB_OWNER);
    }

    private @Nullable Gateway gatewayOf(Jid holder) {
        return GatewayStore.at(tables, holder.domain());
    }
}
