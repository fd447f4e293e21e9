package org.trestle.feature.roster;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError;

/**
 * Removes the members of shared groups that version 1.0.0 has copied into rosters; see {@link SharedContacts}. A separate
 * table records what was added to each roster, so that the removal can restore the user's own roster items. Thread-safe.
 */
public final class SharedRosterStore {
    private static final String TABLE = Accounts.DATA_TABLE_PREFIX + "shared-contacts";
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /**
     * Records what shared groups have added to one roster item, so that it can be undone: the name and groups that were
     * added, and whether the item existed and which subscription state it had before.
     */
    private record Grant(String name, List<String> groups, boolean wasListed, SubscriptionState formerState) {}

    private final Tables tables;
    private final RosterStore rosters;

    public SharedRosterStore(Tables tables) {
        this.tables = tables;
        this.rosters = new RosterStore(tables, RosterLimits.DEFAULT, new RosterMeters(new SimpleMeterRegistry()));
    }

    /** Returns a value that changes whenever the account's roster changes. */
    public long version(BareJid account) {
        Row row = tables.get(RosterStore.TABLE, account.toString());
        return row == null ? Change.ABSENT : row.version();
    }

    public boolean hasSharedContacts(BareJid account) {
        return tables.get(TABLE, account.toString()) != null;
    }

    /**
     * Builds the table change that removes the copies from the account's roster. The change applies only if the roster has
     * not been modified in the meantime, and is empty if there are no copies.
     *
     * @throws IllegalArgumentException if the roster would exceed a limit or cannot be read
     */
    public Change removeCopies(BareJid account) {
        Map<BareJid, Grant> grants = decode(tables.get(TABLE, account.toString()));
        if (grants.isEmpty()) {
            return Change.of().build();
        }
        Row rosterRow = tables.get(RosterStore.TABLE, account.toString());
        Roster before = rosterRow == null ? Roster.EMPTY : RosterCodec.decode(rosterRow.value());
        Map<Jid, Contact> contacts = new LinkedHashMap<>();
        before.contacts().forEach(contact -> contacts.put(contact.jid(), contact));
        grants.forEach((jid, grant) -> contacts.put(jid, withdraw(before.contact(jid), grant)));
        contacts.values().removeIf(Contact::isUnknown);
        Roster after = new Roster(contacts, List.of());
        StanzaError refusal = rosters.refusal(account, current -> after);
        if (refusal != null) {
            throw new IllegalArgumentException(String.valueOf(refusal.text()));
        }
        return Change.of()
                .put(
                        RosterStore.TABLE,
                        account.toString(),
                        RosterCodec.encode(after),
                        rosterRow == null ? Change.ABSENT : rosterRow.version())
                .delete(TABLE, account.toString())
                .build();
    }

    /** Returns the contacts of a roster as they would be if the account left all groups. */
    static List<Contact> ownContacts(Tables tables, BareJid account, Roster roster) {
        Map<BareJid, Grant> grants = decode(tables.get(TABLE, account.toString()));
        return roster.contacts().stream()
                .map(contact -> {
                    Grant grant = contact.jid() instanceof BareJid jid ? grants.get(jid) : null;
                    return grant == null ? contact : withdraw(contact, grant);
                })
                .toList();
    }

    /**
     * Undoes the sharing of a contact. The contact stays in the roster if the user had added it before it was shared,
     * or has since renamed it or put it in another group.
     */
    private static Contact withdraw(Contact contact, Grant grant) {
        List<String> groups = ownGroups(contact, grant);
        boolean renamed = contact.name() != null && !contact.name().equals(grant.name());
        return contact.listed() && (grant.wasListed() || renamed || !groups.isEmpty())
                ? contact.listed(contact.name(), groups).with(remaining(contact, grant))
                : Contact.unknown(contact.jid());
    }

    /**
     * Returns the subscription state that remains when a contact is no longer shared. A subscription remains only if it
     * existed before the contact was shared and still exists.
     */
    private static SubscriptionState remaining(Contact contact, Grant grant) {
        return SubscriptionState.NONE
                .withTo(contact.state().to() && grant.formerState().to())
                .withFrom(contact.state().from() && grant.formerState().from());
    }

    private static List<String> ownGroups(Contact contact, Grant grant) {
        return contact.groups().stream()
                .filter(group -> !grant.groups().contains(group))
                .toList();
    }

    /**
     * Decodes the record of what shared groups have added to a roster. An unreadable row yields an empty map, so the
     * added contacts are then treated as if the user had added them.
     */
    private static Map<BareJid, Grant> decode(@Nullable Row row) {
        try {
            return row == null
                    ? Map.of()
                    : FORMAT.read(row.value(), in -> {
                        Map<BareJid, Grant> grants = new LinkedHashMap<>();
                        for (int left = in.readUnsignedShort(); left > 0; left--) {
                            BareJid jid = BareJid.of(in.readUTF());
                            String name = in.readUTF();
                            boolean wasListed = in.readBoolean();
                            SubscriptionState state = SubscriptionState.of(in.readByte());
                            List<String> groups = new ArrayList<>();
                            for (int count = in.readUnsignedByte(); count > 0; count--) {
                                groups.add(in.readUTF());
                            }
                            grants.put(jid, new Grant(name, groups, wasListed, state));
                        }
                        return grants;
                    });
        } catch (UnreadableDataException unreadable) {
            return Map.of();
        }
    }
}
