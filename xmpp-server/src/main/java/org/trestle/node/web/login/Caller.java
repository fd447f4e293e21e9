package org.trestle.node.web.login;

import org.trestle.auth.accounts.Operator;
import org.trestle.node.console.Verb;

/**
 * An authenticated caller.
 *
 * @param name a bare JID, or the name of an operator account (an account without XMPP)
 */
public record Caller(String name, Operator.Role role) {

    public Verb.Right right() {
        return Verb.Right.of(role);
    }
}
