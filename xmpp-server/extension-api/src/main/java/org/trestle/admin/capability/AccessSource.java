package org.trestle.admin.capability;

import java.util.List;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Finds the access that a user has through one capability, for {@code xmpp user access} and {@code xmpp user end-access}.
 * Declare it with {@link Capability.Builder#access}.
 */
@FunctionalInterface
public interface AccessSource {
    /** Returns the grants of an existing account, without any secret. May block. */
    List<AccessGrant> grantsOf(NodeContext node, String jid) throws ConsoleException;
}
