package org.trestle.feature.pubsub.model;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.trestle.auth.accounts.PubSubNodeHolders;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.stanza.StanzaErrorException;

/**
 * A pubsub leaf node without its items. Immutable.
 *
 * @param creator the account in whose records the node is stored, and whose quota it counts against; it is always an
 *     owner
 * @param createdMillis the time of creation, in milliseconds since the epoch
 * @param affiliations the affiliations of bare JIDs other than the creator, without {@code NONE}
 * @param subscriptions the bare and full JIDs that have subscribed explicitly
 * @param delegated the JIDs whose affiliation their own gateway has set on the creator's behalf (XEP-0356), and which ends
 *     with that gateway's privilege
 */
public record PubSubNode(
        String name,
        BareJid creator,
        long createdMillis,
        PubSubConfig config,
        Map<Jid, PubSubAffiliation> affiliations,
        Set<Jid> subscriptions,
        Set<Jid> delegated) {

    public PubSubNode {
        Map<Jid, PubSubAffiliation> others = new LinkedHashMap<>(affiliations);
        others.remove(creator);
        others.values().removeIf(each -> each == PubSubAffiliation.NONE);
        affiliations = Collections.unmodifiableMap(others);
        subscriptions = Collections.unmodifiableSet(new LinkedHashSet<>(subscriptions));
        delegated = delegated.stream()
                .filter(jid -> others.containsKey(jid) && others.get(jid) != PubSubAffiliation.OUTCAST)
                .collect(Collectors.toUnmodifiableSet());
    }

    public PubSubNode withConfig(PubSubConfig changed) {
        return new PubSubNode(name, creator, createdMillis, changed, affiliations, subscriptions, delegated);
    }

    public PubSubNode withMembers(Map<Jid, PubSubAffiliation> newAffiliations, Set<Jid> newSubscriptions) {
        return new PubSubNode(name, creator, createdMillis, config, newAffiliations, newSubscriptions, delegated);
    }

    public PubSubNode withDelegated(Set<Jid> holders) {
        return new PubSubNode(name, creator, createdMillis, config, affiliations, subscriptions, holders);
    }

    public PubSubAffiliation affiliation(Jid entity) {
        return entity.bare().equals(creator)
                ? PubSubAffiliation.OWNER
                : affiliations.getOrDefault(entity.bare(), PubSubAffiliation.NONE);
    }

    /** Returns false if the creator's account has been deleted, so that {@link #creator} names only the node's holder. */
    public boolean hasCreator() {
        return !PubSubNodeHolders.contains(creator.toString());
    }

    /** Returns the affiliations including that of the creator. */
    public Map<Jid, PubSubAffiliation> allAffiliations() {
        Map<Jid, PubSubAffiliation> all = new LinkedHashMap<>();
        if (hasCreator()) {
            all.put(creator, PubSubAffiliation.OWNER);
        }
        all.putAll(affiliations);
        return all;
    }

    /** Returns the subscriptions of the entity's bare JID and of its resources. */
    public List<Jid> subscriptionsOf(Jid entity) {
        return subscriptions.stream()
                .filter(each -> each.bare().equals(entity.bare()))
                .toList();
    }

    /** Returns whether the entity may subscribe, retrieve items and receive notifications (XEP-0060 4.1 and 4.5). */
    public boolean isReadableBy(Jid entity, PresenceSubscribers contacts) {
        return switch (affiliation(entity)) {
            case OWNER, PUBLISHER, MEMBER -> true;
            case OUTCAST, PUBLISH_ONLY -> false;
            case NONE ->
                switch (config.text(PubSubOption.ACCESS_MODEL)) {
                    case "open" -> true;
                    case "presence" -> contacts.contains(entity.bare());
                    case "roster" ->
                        contacts.contains(entity.bare())
                                && !Collections.disjoint(
                                        contacts.groups().getOrDefault(entity.bare(), List.of()),
                                        config.list(PubSubOption.ROSTER_GROUPS_ALLOWED));
                    default -> false;
                };
        };
    }

    /** Throws the error of XEP-0060 6.1.3 and 6.5.9 unless the node {@linkplain #isReadableBy is readable} by the entity. */
    public void requireReadableBy(Jid entity, PresenceSubscribers contacts) throws StanzaErrorException {
        if (isReadableBy(entity, contacts)) {
            return;
        }
        if (affiliation(entity) != PubSubAffiliation.NONE) {
            throw PubSubErrors.forbidden("your affiliation does not allow you to read this node");
        }
        throw switch (config.text(PubSubOption.ACCESS_MODEL)) {
            case "presence" ->
                PubSubErrors.of(
                        Condition.NOT_AUTHORIZED,
                        "presence-subscription-required",
                        "only subscribers to the owner's presence may read this node");
            case "roster" ->
                PubSubErrors.of(
                        Condition.NOT_AUTHORIZED,
                        "not-in-roster-group",
                        "only some groups of the owner's roster may read this node");
            default -> PubSubErrors.of(Condition.NOT_ALLOWED, "closed-node", "only members may read this node");
        };
    }

    public boolean isWritableBy(Jid entity, PresenceSubscribers contacts) {
        return switch (affiliation(entity)) {
            case OWNER, PUBLISHER, PUBLISH_ONLY -> true;
            case OUTCAST -> false;
            case MEMBER, NONE ->
                switch (config.text(PubSubOption.PUBLISH_MODEL)) {
                    case "open" -> true;
                    case "subscribers" -> !subscriptionsOf(entity).isEmpty() && isReadableBy(entity, contacts);
                    default -> false;
                };
        };
    }

    public void requireOwner(Jid entity) throws StanzaErrorException {
        if (affiliation(entity) != PubSubAffiliation.OWNER) {
            throw PubSubErrors.forbidden("only an owner of the node may do this");
        }
    }
}
