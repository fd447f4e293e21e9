package org.trestle.feature.roster;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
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
 * Copies the members of shared groups into each other's rosters, and removes the copies. Only a cluster with members of version
 * 1.0.0 needs them; see {@link SharedContacts}. A separate table records what was added to each roster, so that a removal can
 * restore the user's own roster items. Thread-safe.
 */
public final class SharedRosterStore {
    private static final String TABLE = Accounts.DATA_TABLE_PREFIX + "shared-contacts";
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** A contact that an account should have. {@code name} is empty if the contact has no display name. */
    public record SharedContact(String name, List<String> groups) {}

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
     * Builds the table change that makes {@code wanted} the account's complete set of shared contacts. The change
     * applies only if the roster has not been modified in the meantime, and is empty if the roster is already up to
     * date. It affects only this account, so the caller must also plan a change for each contact's roster.
     *
     * @throws IllegalArgumentException if the roster would exceed a limit or cannot be read
     */
    public Change plan(BareJid account, Map<BareJid, SharedContact> wanted) {
        Row grantRow = tables.get(TABLE, account.toString());
        if (grantRow == null && wanted.isEmpty()) {
            return Change.of().build();
        }
        Row rosterRow = tables.get(RosterStore.TABLE, account.toString());
        Roster before = rosterRow == null ? Roster.EMPTY : RosterCodec.decode(rosterRow.value());
        Map<BareJid, Grant> formerGrants = decode(grantRow);
        Map<BareJid, Grant> grants = new LinkedHashMap<>();
        Map<Jid, Contact> contacts = new LinkedHashMap<>();
        before.contacts().forEach(contact -> contacts.put(contact.jid(), contact));
        formerGrants.forEach((jid, grant) -> {
            if (!wanted.containsKey(jid)) {
                contacts.put(jid, withdraw(before.contact(jid), grant));
            }
        });
        wanted.forEach((jid, shared) -> {
            Contact contact = before.contact(jid);
            Grant former = formerGrants.get(jid);
            Grant grant = grant(contact, former, shared);
            grants.put(jid, grant);
            contacts.put(jid, apply(contact, former, grant));
        });
        contacts.values().removeIf(Contact::isUnknown);
        Roster after = new Roster(contacts, List.of());
        if (after.hasSameContacts(before) && grants.equals(formerGrants)) {
            return Change.of().build();
        }
        StanzaError refusal = rosters.refusal(account, current -> after);
        if (refusal != null) {
            throw new IllegalArgumentException(String.valueOf(refusal.text()));
        }
        Change.Builder change = Change.of()
                .put(
                        RosterStore.TABLE,
                        account.toString(),
                        RosterCodec.encode(after),
                        rosterRow == null ? Change.ABSENT : rosterRow.version());
        return (grants.isEmpty()
                        ? change.delete(TABLE, account.toString())
                        : change.put(TABLE, account.toString(), encode(grants)))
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

    private static Grant grant(Contact contact, @Nullable Grant former, SharedContact shared) {
        // Record only the groups that the user has not assigned to the contact. The recorded groups are removed when
        // the contact is no longer shared, and the user's own groups must remain.
        List<String> own = ownGroups(contact, former);
        List<String> added = shared.groups().stream()
                .filter(group -> !own.contains(group))
                .limit(Math.max(0, RosterLimits.DEFAULT.groups() - own.size()))
                .toList();
        if (former == null) {
            return new Grant(shared.name(), added, contact.listed(), contact.state());
        }
        return new Grant(shared.name(), added, former.wasListed() && contact.listed(), remaining(contact, former));
    }

    private static Contact apply(Contact contact, @Nullable Grant former, Grant grant) {
        List<String> groups = new ArrayList<>(ownGroups(contact, former));
        groups.addAll(grant.groups());
        boolean named =
                contact.name() != null && (former == null || !contact.name().equals(former.name()));
        String name = named ? contact.name() : grant.name().isEmpty() ? null : grant.name();
        boolean sameGroups = Set.copyOf(groups).equals(Set.copyOf(contact.groups()));
        return contact.listed(name, sameGroups ? contact.groups() : groups)
                .with(SubscriptionState.BOTH)
                .approved(false);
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

    private static List<String> ownGroups(Contact contact, @Nullable Grant grant) {
        return contact.groups().stream()
                .filter(group -> grant == null || !grant.groups().contains(group))
                .toList();
    }

    private static byte[] encode(Map<BareJid, Grant> grants) {
        return FORMAT.write(out -> {
            out.writeShort(grants.size());
            for (Map.Entry<BareJid, Grant> entry : grants.entrySet()) {
                Grant grant = entry.getValue();
                out.writeUTF(entry.getKey().toString());
                out.writeUTF(grant.name());
                out.writeBoolean(grant.wasListed());
                out.writeByte(grant.formerState().bits());
                out.writeByte(grant.groups().size());
                for (String group : grant.groups()) {
                    out.writeUTF(group);
                }
            }
        });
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
