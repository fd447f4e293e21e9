package org.trestle.feature.roster;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;

/** Reads and writes rosters with their subscription states, for an import or export. No contact is notified. Thread-safe. */
public final class RosterImportExport {
    /** An attribute that marks an {@code item} whose groups are imported separately, so the contact keeps its groups. */
    public static final String KEEP_GROUPS_ATTRIBUTE = "keep-groups";

    private static final RosterLimits LIMITS = RosterLimits.DEFAULT;

    private final Tables tables;
    private final RosterStore rosters;

    public RosterImportExport(Tables tables) {
        this.tables = tables;
        rosters = new RosterStore(tables, LIMITS, new RosterMeters(new SimpleMeterRegistry()));
    }

    /** Returns the {@code item} elements of the roster. */
    public List<Element> items(BareJid account) {
        return rosters.of(account).roster().contacts().stream()
                .filter(Contact::listed)
                .map(Contact::item)
                .toList();
    }

    /** Returns the {@code item} elements without what groups have added. */
    public List<Element> ownItems(BareJid account) {
        return SharedRosterStore.ownContacts(
                        tables, account, rosters.of(account).roster())
                .stream()
                .filter(Contact::listed)
                .map(Contact::item)
                .toList();
    }

    /** Returns the unanswered subscription requests as {@code presence} elements. */
    public List<Element> requests(BareJid account) {
        List<Element> requests = new ArrayList<>();
        for (Contact contact : rosters.of(account).roster().contacts()) {
            if (contact.state().in()) {
                Element.Builder presence = Element.of("presence", Namespaces.CLIENT)
                        .attribute("from", contact.jid().toString())
                        .attribute("type", "subscribe");
                Objects.requireNonNullElse(contact.request(), SubscriptionStanzaPayload.NOTHING)
                        .content()
                        .elements()
                        .forEach(presence::child);
                requests.add(presence.build());
            }
        }
        return requests;
    }

    /**
     * Merges roster items and subscription requests, given as {@code item} and {@code presence} elements, into an
     * account's roster. If an item has no {@code subscription} attribute and its contact is already in the roster, only
     * the item's groups are added.
     *
     * @return the rejected elements, each with the reason. The stage fails if the roster change cannot be committed.
     */
    public CompletionStage<Map<Element, String>> merge(BareJid account, List<Element> elements) {
        Map<Element, String> refused = new ConcurrentHashMap<>();
        return rosters.change(
                        account,
                        null,
                        (roster, none) ->
                                new RosterUpdate(merged(roster, elements, refused), none, false, List.of(), null))
                .thenCompose(update -> {
                    StanzaError refusal = update.refusal();
                    return refusal == null
                            ? CompletableFuture.completedFuture(refused)
                            : CompletableFuture.failedFuture(
                                    new ClusterUnavailableException(String.valueOf(refusal.text())));
                });
    }

    private static Roster merged(Roster roster, List<Element> elements, Map<Element, String> refused) {
        refused.clear();
        Map<Jid, Contact> contacts = new LinkedHashMap<>();
        roster.contacts().forEach(contact -> contacts.put(contact.jid(), contact));
        int items = roster.items();
        int requests = roster.requests();
        for (Element element : elements) {
            boolean isItem = element.name().equals("item");
            Jid jid = Jid.parse(Objects.requireNonNullElse(element.attribute(isItem ? "jid" : "from"), ""));
            if (jid == null) {
                refused.put(element, "the address is not valid");
                continue;
            }
            Contact before = contacts.getOrDefault(jid.bare(), Contact.unknown(jid.bare()));
            Contact after = isItem ? withItem(before, element) : withRequest(before, element);
            int newItems = after.listed() && !before.listed() ? 1 : 0;
            int newRequests = after.state().in() && !before.state().in() ? 1 : 0;
            if (items + newItems > LIMITS.items() || requests + newRequests > LIMITS.requests()) {
                refused.put(
                        element,
                        "a roster holds at most " + LIMITS.items() + " contacts and " + LIMITS.requests()
                                + " requests");
            } else if (!fits(after)) {
                refused.put(
                        element,
                        "a contact has at most " + LIMITS.groups() + " groups, and a name at most " + LIMITS.name()
                                + " characters");
            } else {
                contacts.put(after.jid(), after);
                items += newItems;
                requests += newRequests;
            }
        }
        Roster merged = new Roster(contacts, List.of());
        if (RosterCodec.encode(merged).length > LIMITS.bytes()) {
            elements.forEach(element -> refused.put(element, "a roster holds at most " + LIMITS.bytes() + " bytes"));
            return roster;
        }
        return merged;
    }

    private static boolean fits(Contact contact) {
        String name = contact.name();
        return contact.groups().size() <= LIMITS.groups()
                && (name == null || name.length() <= LIMITS.name())
                && contact.groups().stream().allMatch(group -> group.length() <= LIMITS.name());
    }

    private static Contact withItem(Contact before, Element item) {
        String subscription = item.attribute("subscription");
        boolean keepsGroups = subscription == null || item.attribute(KEEP_GROUPS_ATTRIBUTE) != null;
        Set<String> groups = new LinkedHashSet<>(keepsGroups ? before.groups() : List.of());
        item.children().stream()
                .filter(child -> child.name().equals("group") && !child.text().isEmpty())
                .forEach(group -> groups.add(group.text()));
        if (subscription == null && before.listed()) {
            return before.listed(before.name(), List.copyOf(groups));
        }
        SubscriptionState state = SubscriptionState.NONE
                .withTo("to".equals(subscription) || "both".equals(subscription))
                .withFrom("from".equals(subscription) || "both".equals(subscription))
                .withOut("subscribe".equals(item.attribute("ask")))
                .withIn(before.state().in());
        return before.listed(item.attribute("name"), List.copyOf(groups))
                .with(state)
                .approved("true".equals(item.attribute("approved")));
    }

    private static Contact withRequest(Contact before, Element presence) {
        Payload content = Payload.translated(presence.children());
        SubscriptionStanzaPayload request = content.bytes().length > LIMITS.request()
                ? SubscriptionStanzaPayload.NOTHING
                : new SubscriptionStanzaPayload(null, null, content);
        return before.state().from() ? before : before.withRequest(request);
    }
}
