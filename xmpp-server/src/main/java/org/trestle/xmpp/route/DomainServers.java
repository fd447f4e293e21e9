package org.trestle.xmpp.route;

import java.util.function.Predicate;
import org.trestle.cluster.api.Directory;
import org.trestle.xmpp.session.LocalDomains;

/**
 * Determines what serves a domain, which is the first routing decision for each stanza. Thread-safe.
 *
 * @param accounts the local domains
 * @param mayConnect whether a component may connect as a domain
 * @param ofServices whether a feature serves a domain; a component takes precedence
 */
record DomainServers(
        LocalDomains accounts, Directory directory, Predicate<String> mayConnect, Predicate<String> ofServices) {

    /** {@code domain} is canonical. */
    DomainServer of(String domain) {
        if (accounts.test(domain)) {
            return DomainServer.ACCOUNTS;
        }
        if (directory.active(domain) != null || mayConnect.test(domain)) {
            return DomainServer.COMPONENT;
        }
        return ofServices.test(domain) ? DomainServer.SERVICE : DomainServer.ANOTHER_SERVER;
    }
}
