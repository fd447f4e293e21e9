package org.trestle.feature.oidc;

import java.util.Locale;

/** The settings of the provider. The constants' names are stored, so they must not change. */
enum OidcOption {
    ISSUER,
    CLIENT_ID,
    SECRET_FILE,
    CA_FILE,
    DOMAIN,
    SCOPES,
    USERNAME_CLAIM,
    ROLES_CLAIM,
    USER_ROLE,
    AUDIT_ROLE,
    ADMIN_ROLE,
    MAX_DAYS,
    MAIL_DOMAINS,
    PARAMETERS,
    NEW_LOGIN;

    /** Returns the option of {@code xmpp oidc set}. */
    String flag() {
        return "--" + name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Returns whether the stored value is the content of a file, which is never shown. */
    boolean isFromFile() {
        return this == SECRET_FILE || this == CA_FILE;
    }
}
