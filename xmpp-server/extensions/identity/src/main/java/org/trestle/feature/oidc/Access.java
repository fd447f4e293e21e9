package org.trestle.feature.oidc;

import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Operator;

/** What the claims allow a person to do. Each level includes those before it. The constants' names are stored. */
enum Access {
    NONE,
    USER,
    AUDIT,
    ADMIN;

    Operator.@Nullable Role consoleRole() {
        return switch (this) {
            case NONE, USER -> null;
            case AUDIT -> Operator.Role.AUDIT;
            case ADMIN -> Operator.Role.ADMIN;
        };
    }

    String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
