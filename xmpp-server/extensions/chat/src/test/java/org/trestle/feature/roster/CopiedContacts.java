package org.trestle.feature.roster;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;

/** Writes the rows with which version 1.0.0 copied the members of a group into a roster. */
public final class CopiedContacts {
    private CopiedContacts() {}

    public static Change of(Tables tables, String account, String group, String... members) {
        Row row = tables.get(RosterStore.TABLE, account);
        Roster before = row == null ? Roster.EMPTY : RosterCodec.decode(row.value());
        Map<Jid, Contact> contacts = new LinkedHashMap<>();
        before.contacts().forEach(contact -> contacts.put(contact.jid(), contact));
        byte[] grants = new VersionedEncoding(1).write(out -> {
            out.writeShort(members.length);
            for (String member : members) {
                Contact own = before.contact(BareJid.of(member));
                List<String> groups = new ArrayList<>(own.groups());
                groups.add(group);
                contacts.put(own.jid(), own.listed(own.name(), groups).with(SubscriptionState.BOTH));
                out.writeUTF(member);
                out.writeUTF("");
                out.writeBoolean(own.listed());
                out.writeByte(own.state().bits());
                out.writeByte(1);
                out.writeUTF(group);
            }
        });
        return Change.of()
                .put(RosterStore.TABLE, account, RosterCodec.encode(new Roster(contacts, List.of())))
                .put("of-account.shared-contacts", account, grants)
                .build();
    }
}
