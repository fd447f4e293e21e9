package org.trestle.xmpp.route;

import java.util.function.Predicate;
import org.trestle.cluster.api.Directory;
import org.trestle.xmpp.policy.LocalDomains;

/**
 * Determines what serves a domain, which is the first routing decision for each stanza. Thread-safe.
 *
 * @param accounts the local domains
 * @param mayConnect whether a component may connect as a domain
 * @param isServiceDomain whether a feature serves a domain; a component takes precedence
 */
record DomainClassifier(
        LocalDomains accounts, Directory directory, Predicate<String> mayConnect, Predicate<String> isServiceDomain) {

    /** Returns what serves a domain, which must be in canonical form. */
    DomainKind of(String domain) {
        if (accounts.test(domain)) {
            return DomainKind.ACCOUNTS;
        }
        if (directory.active(domain) != null || mayConnect.test(domain)) {
            return DomainKind.COMPONENT;
        }
        return isServiceDomain.test(domain) ? DomainKind.SERVICE : DomainKind.ANOTHER_SERVER;
    }
}
