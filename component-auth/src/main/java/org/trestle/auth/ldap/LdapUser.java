package org.trestle.auth.ldap;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.ExternalAccountStore;

/**
 * A user's entry in the directory.
 *
 * @param name the login name as the normalised local part of a JID
 * @param names all login names of the entry, in the directory's order; the login attribute may have several values
 * @param dn the distinguished name, as the server has returned it
 * @param entryId the permanent ID of the entry, or an empty string if the service account cannot read it
 * @param changeMarker changes when any attribute changes; empty if the directory does not tell
 * @param disabledBy the attribute that disables the entry, or null if it is enabled
 * @param unreadable an attribute that could disable the entry and that the service account cannot read, or null
 * @param permitted whether the user is in the required group, or no group is required
 */
public record LdapUser(
        String name,
        List<String> names,
        String dn,
        String entryId,
        LdapPassword password,
        String changeMarker,
        String displayName,
        @Nullable String disabledBy,
        @Nullable String unreadable,
        boolean permitted) {
    public boolean mayLogIn() {
        return disabledBy == null && permitted;
    }

    public ExternalAccountStore.Link link() {
        return new ExternalAccountStore.Link(entryId, password.marker() + (unreadable == null ? "" : " unverified"));
    }

    /**
     * Returns whether the logins that were made while the account had the link {@code before} must end. If the entry does
     * not show password changes, they continue, because a new telephone number would otherwise log the user out.
     */
    public boolean revokesLoginsOf(ExternalAccountStore.@Nullable Link before) {
        return before != null && !before.equals(link()) && (password.tracked() || unreadable != null);
    }

    LdapUser withUnreadable(String attribute) {
        return disabledBy != null
                ? this
                : new LdapUser(
                        name, names, dn, entryId, password, changeMarker, displayName, null, attribute, permitted);
    }

    LdapUser withPermission(boolean inGroup) {
        return new LdapUser(
                name, names, dn, entryId, password, changeMarker, displayName, disabledBy, unreadable, inGroup);
    }
}
