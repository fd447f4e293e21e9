package org.trestle.auth.ldap;

import java.util.Locale;

/** The settings of a directory. The names of the constants are stored, so they must not change. */
public enum LdapOption {
    URL,
    TYPE,
    BASE,
    BIND_DN,
    PASSWORD,
    CA,
    TLS,
    LOGIN_ATTRIBUTE,
    USER_FILTER,
    REQUIRED_GROUP,
    GROUP_BASE,
    ROSTER_GROUPS,
    VCARDS;

    /** Returns whether the value is read from a file and never displayed. */
    public boolean isFromFile() {
        return this == PASSWORD || this == CA;
    }

    /** Returns the command-line flag that sets this option. */
    public String flag() {
        return "--" + name().toLowerCase(Locale.ROOT).replace('_', '-') + (isFromFile() ? "-file" : "");
    }
}
