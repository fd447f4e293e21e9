package org.trestle.feature.groups;

import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Row;

/**
 * A named set of accounts. {@link GroupStore} knows the members.
 *
 * @param id a random value to which memberships and rights refer, so that a later group of the same name inherits nothing
 * @param sharedRoster whether the members are in each other's rosters
 * @param directory the domain whose LDAP directory defines the group, or null if an operator does
 * @param allAccountsOf the domain whose accounts all become members, or null
 */
public record Group(
        String id,
        String name,
        String description,
        boolean sharedRoster,
        @Nullable String directory,
        @Nullable String allAccountsOf) {

    /** The maximum of the sizes of one account's shared rosters together. Its whole roster must fit into a session's queue. */
    static final int MAX_SHARED_CONTACTS = 20_000;

    /** The maximum size of a group, which is also the number of affiliations that a room can hold. */
    public static final int MAX_MEMBERS = 5_000;

    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** Returns the name that is unique in the cluster. That of an LDAP group ends with its domain. */
    public String qualifiedName() {
        return directory == null ? name : name + "@" + directory;
    }

    /** Returns whether the account is a member because all accounts of its domain are. */
    boolean includesAutomatically(String account) {
        return allAccountsOf != null && account.endsWith("@" + allAccountsOf);
    }

    byte[] encode() {
        return FORMAT.write(out -> {
            out.writeUTF(name);
            out.writeUTF(description);
            out.writeBoolean(sharedRoster);
            out.writeUTF(directory == null ? "" : directory);
            if (allAccountsOf != null) {
                out.writeUTF(allAccountsOf);
            }
        });
    }

    static Group decode(Row row) {
        return FORMAT.read(row.value(), in -> {
            String name = in.readUTF();
            String description = in.readUTF();
            boolean sharedRoster = in.readBoolean();
            String directory = in.readUTF();
            return new Group(
                    row.key(),
                    name,
                    description,
                    sharedRoster,
                    directory.isEmpty() ? null : directory,
                    in.available() > 0 ? in.readUTF() : null);
        });
    }
}
