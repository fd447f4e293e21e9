package org.trestle.base.budget;

import static org.trestle.base.budget.PrincipalClass.ACCOUNT;
import static org.trestle.base.budget.PrincipalClass.COMPONENT;
import static org.trestle.base.budget.PrincipalClass.GATEWAY;
import static org.trestle.base.budget.PrincipalClass.REMOTE;
import static org.trestle.base.budget.PrincipalClass.UNAUTHENTICATED;

/** The classes of principal that may use a stanza handler or an HTTP route. The handler may refuse more of them. */
public enum AccessRule {
    /** No login is needed. The request may have to carry its own proof, such as a ticket or an unguessable URL. */
    EVERYONE,
    /** Any sender whose address has been verified, including the users of other servers. */
    AUTHENTICATED,
    /** The sessions and components of this server. */
    LOCAL,
    /** Like {@link #LOCAL}, without anonymous users and guests. */
    REGISTERED,
    /** Call bridges and other components. */
    COMPONENTS,
    /** Operator accounts and administrators. This rule is for HTTP routes. */
    OPERATORS;

    public boolean admits(PrincipalClass type) {
        return switch (this) {
            case EVERYONE -> true;
            case AUTHENTICATED -> type != UNAUTHENTICATED;
            case LOCAL -> type != UNAUTHENTICATED && type != REMOTE;
            case REGISTERED -> type == ACCOUNT || type == GATEWAY || type == COMPONENT;
            case COMPONENTS -> type == GATEWAY || type == COMPONENT;
            case OPERATORS -> type == COMPONENT;
        };
    }

    /** Returns the policy of a handler that has this rule and this cost. */
    public HandlerPolicy costing(RequestCost cost) {
        return new HandlerPolicy(this, cost);
    }
}
