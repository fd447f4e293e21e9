package org.trestle.auth.ldap;

import com.unboundid.ldap.sdk.Entry;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Date;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The LDAP attributes that each kind of directory server uses to describe its users. */
enum LdapSchema {
    /** OpenLDAP and other servers that follow RFC 4519 and RFC 4530. */
    OPENLDAP("openldap", "uid", "(objectClass=person)", "entryUUID"),
    ACTIVE_DIRECTORY("ad", "sAMAccountName", "(&(objectClass=user)(!(objectClass=computer)))", "objectGUID");

    private static final int ACCOUNT_DISABLED_BIT = 2;
    private static final int PASSWORD_EXPIRED_BIT = 0x800000;
    private static final String COMPUTED_CONTROL = "msDS-User-Account-Control-Computed";

    /** Every user in Active Directory has these attributes, so one that is missing is hidden from the service account. */
    private static final List<String> STATUS_ATTRIBUTES = List.of("userAccountControl", "accountExpires", "pwdLastSet");

    /** How long Active Directory accepts the previous password after a change, by default (OldPasswordAllowedPeriod). */
    private static final Duration OLD_PASSWORD_PERIOD = Duration.ofHours(1);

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
                    COMPUTED_CONTROL,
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
                    "pwdReset",
                    "pwdPolicySubentry",
                    "pwdStartTime",
                    "pwdEndTime",
                    "objectClass",
                    "entryCSN",
                    "modifyTimestamp"
                };
    }

    LdapUser user(String name, List<String> names, Entry entry, OpenLdapPasswordPolicies policies, Instant now) {
        byte[] guid = entry.getAttributeValueBytes(idAttribute);
        String id = this == ACTIVE_DIRECTORY && guid != null
                ? HexFormat.of().formatHex(guid)
                : text(entry, idAttribute).toLowerCase(Locale.ROOT);
        String changed = text(entry, "entryCSN", "modifyTimestamp", "whenChanged");
        LdapUser user = new LdapUser(
                name,
                names,
                entry.getDN(),
                id,
                password(entry, changed, policies, now),
                changed,
                text(entry, "displayName", "cn"),
                disabledBy(entry, now),
                null,
                true);
        return STATUS_ATTRIBUTES.stream()
                .filter(attribute -> this == ACTIVE_DIRECTORY && !entry.hasAttribute(attribute))
                .findFirst()
                .map(user::withUnreadable)
                .orElse(user);
    }

    private static LdapPassword password(
            Entry entry, String entryChanged, OpenLdapPasswordPolicies policies, Instant now) {
        // Find a value that changes whenever the password does. OpenLDAP records the time of a password change only if
        // it has a password policy. Without that time, every change of the entry is treated as a password change.
        String changed = text(entry, "pwdLastSet", "pwdChangedTime");
        Long control = entry.getAttributeValueAsLong(COMPUTED_CONTROL);
        boolean expired = (control != null && (control & PASSWORD_EXPIRED_BIT) != 0)
                || "true".equalsIgnoreCase(entry.getAttributeValue("pwdReset"))
                || policies.isExpired(entry, now);
        Long set = entry.getAttributeValueAsLong("pwdLastSet");
        Instant previousValidUntil = set == null ? now : windowsTime(set).plus(OLD_PASSWORD_PERIOD);
        return new LdapPassword(
                (changed.isEmpty() ? entryChanged : changed) + (expired ? " expired" : ""),
                !changed.isEmpty() || expired,
                previousValidUntil.isAfter(now) ? previousValidUntil : null);
    }

    private static Instant windowsTime(long ticks) {
        return Instant.ofEpochSecond(ticks / WINDOWS_TICKS_PER_SECOND - SECONDS_FROM_1601_TO_1970);
    }

    private static @Nullable String disabledBy(Entry entry, Instant now) {
        Long control = entry.getAttributeValueAsLong("userAccountControl");
        if (control != null && (control & ACCOUNT_DISABLED_BIT) != 0) {
            return "userAccountControl";
        }
        Long expires = entry.getAttributeValueAsLong("accountExpires");
        if (expires != null && expires > 0 && !windowsTime(expires).isAfter(now)) {
            return "accountExpires";
        }
        if (PERMANENTLY_LOCKED.equals(entry.getAttributeValue("pwdAccountLockedTime"))) {
            return "pwdAccountLockedTime";
        }
        if ("true".equalsIgnoreCase(entry.getAttributeValue("nsAccountLock"))) {
            return "nsAccountLock";
        }
        Date start = entry.getAttributeValueAsDate("pwdStartTime");
        if (start != null && start.toInstant().isAfter(now)) {
            return "pwdStartTime";
        }
        Date end = entry.getAttributeValueAsDate("pwdEndTime");
        if (end != null && !end.toInstant().isAfter(now)) {
            return "pwdEndTime";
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
