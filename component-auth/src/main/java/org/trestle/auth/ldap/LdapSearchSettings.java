package org.trestle.auth.ldap;

import com.unboundid.ldap.sdk.DN;
import com.unboundid.ldap.sdk.Filter;
import com.unboundid.ldap.sdk.LDAPException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.trestle.base.prep.CredentialNormalizer;

/**
 * Where and how users and groups are found in a directory.
 *
 * @param requiredGroup the DN of the group whose members may log in, or null if all users may
 * @param rosterGroups selects the groups that become shared rosters, or is null if there are none
 */
record LdapSearchSettings(
        String domain,
        LdapSchema schema,
        String base,
        String loginAttribute,
        Filter userFilter,
        @Nullable String requiredGroup,
        String groupBase,
        @Nullable Filter rosterGroups) {

    /** Parses the settings. Throws {@link IllegalArgumentException} with a message for the operator if they are invalid. */
    static LdapSearchSettings of(LdapSettings settings) {
        LdapSchema schema =
                choice(settings, LdapOption.TYPE, LdapSchema.OPENLDAP.typeName, LdapSchema.ACTIVE_DIRECTORY.typeName)
                                .equals(LdapSchema.OPENLDAP.typeName)
                        ? LdapSchema.OPENLDAP
                        : LdapSchema.ACTIVE_DIRECTORY;
        choice(settings, LdapOption.VCARDS, "on", "off");
        String base = dn(settings, LdapOption.BASE);
        if (base == null) {
            throw new IllegalArgumentException(
                    "--base is missing; it is the DN below which users are searched, such as dc=example,dc=com");
        }
        String login = settings.get(LdapOption.LOGIN_ATTRIBUTE, schema.loginAttribute);
        if (!login.matches("[A-Za-z][A-Za-z0-9-]*")) {
            throw new IllegalArgumentException("--login-attribute is not the name of an attribute, such as uid");
        }
        String groups = settings.get(LdapOption.ROSTER_GROUPS);
        return new LdapSearchSettings(
                settings.domain(),
                schema,
                base,
                login,
                filter(LdapOption.USER_FILTER, settings.get(LdapOption.USER_FILTER, schema.userFilter)),
                dn(settings, LdapOption.REQUIRED_GROUP),
                Objects.requireNonNullElse(dn(settings, LdapOption.GROUP_BASE), base),
                groups == null ? null : filter(LdapOption.ROSTER_GROUPS, groups));
    }

    /** Returns the value of a setting with two possible values, of which the first is the default. */
    static String choice(LdapSettings settings, LdapOption option, String first, String second) {
        String value = settings.get(option, first);
        if (!value.equals(first) && !value.equals(second)) {
            throw new IllegalArgumentException(option.flag() + " must be " + first + " or " + second);
        }
        return value;
    }

    private static @Nullable String dn(LdapSettings settings, LdapOption option) {
        String value = settings.get(option);
        if (value != null && !DN.isValidDN(value)) {
            throw new IllegalArgumentException(
                    option.flag() + " is not a distinguished name, such as ou=people,dc=example,dc=com");
        }
        return value;
    }

    private static Filter filter(LdapOption option, String text) {
        try {
            return Filter.create(text);
        } catch (LDAPException invalid) {
            throw new IllegalArgumentException(
                    option.flag() + " is not an LDAP filter, such as (objectClass=person): " + invalid.getMessage());
        }
    }

    /** Returns the filter for all users. */
    Filter allUsers() {
        return Filter.createANDFilter(userFilter, Filter.createPresenceFilter(loginAttribute));
    }

    /** Returns the filter for the entries that would be users if they had the login attribute. */
    Filter usersWithoutName() {
        return Filter.createANDFilter(userFilter, Filter.createNOTFilter(Filter.createPresenceFilter(loginAttribute)));
    }

    /**
     * Returns the search filter for these login names. The filter is built from objects instead of text, so a name
     * cannot inject filter syntax.
     */
    Filter named(Collection<String> names) {
        List<Filter> alternatives = new ArrayList<>();
        for (String name : names) {
            alternatives.add(Filter.createEqualityFilter(loginAttribute, name));
            alternatives.add(Filter.createEqualityFilter(loginAttribute, name + "@" + domain));
        }
        return Filter.createANDFilter(userFilter, Filter.createORFilter(alternatives));
    }

    /**
     * Converts a value of the login attribute to the local part of a JID, or returns null if it is not valid as one.
     * The value may end with "@" and this directory's XMPP domain, as a {@code userPrincipalName} does.
     */
    @Nullable
    String localPart(String value) {
        try {
            if (value.indexOf('@') < 0) {
                return CredentialNormalizer.username(value);
            }
            String jid = CredentialNormalizer.bareJid(value);
            return jid.endsWith("@" + domain) ? jid.substring(0, jid.indexOf('@')) : null;
        } catch (IllegalArgumentException invalid) {
            return null;
        }
    }
}
