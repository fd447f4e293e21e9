package org.trestle.xmpp.route;

import java.util.function.Predicate;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.xmpp.policy.LocalDomains;

/**
 * Classifies a domain as an account domain, a component, a service or another server. This is the first routing
 * decision for each stanza. Thread-safe.
 *
 * @param accounts the local domains
 * @param mayConnect whether a component may connect as a domain
 * @param isServiceDomain whether a feature serves a domain; a component takes precedence
 */
record DomainClassifier(
        LocalDomains accounts,
        ClusterSessionDirectory directory,
        Predicate<String> mayConnect,
        Predicate<String> isServiceDomain) {

    /** Returns the kind of entity that serves a domain. The domain must be in canonical form. */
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
