package org.trestle.admin.web.login;

import org.trestle.auth.accounts.Operator;
import org.trestle.runtime.console.ConsoleCommand;

/**
 * An authenticated caller.
 *
 * @param name a bare JID, or the name of an operator account (an account without XMPP)
 */
public record AdminPrincipal(String name, Operator.Role role) {

    public ConsoleCommand.Permission right() {
        return ConsoleCommand.Permission.of(role);
    }
}
