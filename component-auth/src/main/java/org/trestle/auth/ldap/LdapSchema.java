package org.trestle.auth.ldap;

import com.unboundid.ldap.sdk.Entry;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HexFormat;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The LDAP attributes that each kind of directory server uses to describe its users. */
enum LdapSchema {
    /** OpenLDAP and other servers that follow RFC 4519 and RFC 4530. */
    OPENLDAP("openldap", "uid", "(objectClass=person)", "entryUUID"),
    ACTIVE_DIRECTORY("ad", "sAMAccountName", "(&(objectClass=user)(!(objectClass=computer)))", "objectGUID");

    private static final int ACCOUNT_DISABLED_BIT = 2;
    private static final long WINDOWS_TICKS_PER_SECOND = 10_000_000;
    private static final long SECONDS_FROM_1601_TO_1970 = 11_644_473_600L;
    private static final int MAX_NAME_CHARS = 200;

    /**
     * The lock time with which an administrator locks an OpenLDAP entry permanently. Any other lock time is a temporary
     * lockout after failed logins. Anybody can provoke such a lockout, so it does not count as disabling the account.
     */
    private static final String PERMANENTLY_LOCKED = "000001010000Z";

    final String typeName;
    final String loginAttribute;
    final String userFilter;
    final String idAttribute;

    LdapSchema(String typeName, String loginAttribute, String userFilter, String idAttribute) {
        this.typeName = typeName;
        this.loginAttribute = loginAttribute;
        this.userFilter = userFilter;
        this.idAttribute = idAttribute;
    }

    /**
     * Returns the LDAP attributes to request in a user search: the {@code login} attribute and the attributes that
     * {@link #user} reads.
     */
    String[] attributes(String login) {
        return this == ACTIVE_DIRECTORY
                ? new String[] {
                    login,
                    idAttribute,
                    "displayName",
                    "cn",
                    "userAccountControl",
                    "accountExpires",
                    "pwdLastSet",
                    "whenChanged"
                }
                : new String[] {
                    login,
                    idAttribute,
                    "displayName",
                    "cn",
                    "pwdAccountLockedTime",
                    "nsAccountLock",
                    "shadowExpire",
                    "pwdChangedTime",
                    "entryCSN",
                    "modifyTimestamp"
                };
    }

    LdapUser user(String name, Entry entry, Instant now) {
        byte[] guid = entry.getAttributeValueBytes(idAttribute);
        String id = this == ACTIVE_DIRECTORY && guid != null
                ? HexFormat.of().formatHex(guid)
                : text(entry, idAttribute).toLowerCase(Locale.ROOT);
        String changed = text(entry, "entryCSN", "modifyTimestamp", "whenChanged");
        // Find a value that changes whenever the password does. OpenLDAP records the time of a password change only if
        // it has a password policy. Without that time, every change of the entry is treated as a password change.
        String password = text(entry, "pwdLastSet", "pwdChangedTime");
        return new LdapUser(
                name,
                entry.getDN(),
                id,
                password.isEmpty() ? changed : password,
                changed,
                text(entry, "displayName", "cn"),
                disabledBy(entry, now),
                true);
    }

    private static @Nullable String disabledBy(Entry entry, Instant now) {
        Long control = entry.getAttributeValueAsLong("userAccountControl");
        if (control != null && (control & ACCOUNT_DISABLED_BIT) != 0) {
            return "userAccountControl";
        }
        Long expires = entry.getAttributeValueAsLong("accountExpires");
        if (expires != null
                && expires > 0
                && expires / WINDOWS_TICKS_PER_SECOND - SECONDS_FROM_1601_TO_1970 <= now.getEpochSecond()) {
            return "accountExpires";
        }
        if (PERMANENTLY_LOCKED.equals(entry.getAttributeValue("pwdAccountLockedTime"))) {
            return "pwdAccountLockedTime";
        }
        if ("true".equalsIgnoreCase(entry.getAttributeValue("nsAccountLock"))) {
            return "nsAccountLock";
        }
        Long day = entry.getAttributeValueAsLong("shadowExpire");
        return day != null && day > 0 && day <= ChronoUnit.DAYS.between(Instant.EPOCH, now) ? "shadowExpire" : null;
    }

    /** Returns the first of these attributes that has a value, shortened and without characters that XML forbids. */
    static String text(Entry entry, String... attributes) {
        for (String attribute : attributes) {
            String value = entry.getAttributeValue(attribute);
            if (value != null && !value.isBlank()) {
                return value.substring(0, Math.min(value.length(), MAX_NAME_CHARS))
                        .replaceAll("[\\p{Cc}\\p{Cs}\\x{FFFE}\\x{FFFF}]", " ")
                        .strip();
            }
        }
        return "";
    }
}
