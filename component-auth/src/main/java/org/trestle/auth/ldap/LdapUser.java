package org.trestle.auth.ldap;

import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.ExternalAccountStore;

/**
 * A user's entry in the directory.
 *
 * @param name the login name as the normalised local part of a JID
 * @param dn the distinguished name, as the server has returned it
 * @param entryId the permanent ID of the entry, or an empty string if the service account cannot read it
 * @param passwordMarker changes when the password changes
 * @param changeMarker changes when any attribute changes; empty if the directory does not tell
 * @param disabledBy the attribute that disables the entry, or null if it is enabled
 * @param permitted whether the user is in the required group, or no group is required
 */
public record LdapUser(
        String name,
        String dn,
        String entryId,
        String passwordMarker,
        String changeMarker,
        String displayName,
        @Nullable String disabledBy,
        boolean permitted) {
    public boolean mayLogIn() {
        return disabledBy == null && permitted;
    }

    public ExternalAccountStore.Link link() {
        return new ExternalAccountStore.Link(entryId, passwordMarker);
    }

    LdapUser withPermission(boolean inGroup) {
        return new LdapUser(name, dn, entryId, passwordMarker, changeMarker, displayName, disabledBy, inGroup);
    }
}
