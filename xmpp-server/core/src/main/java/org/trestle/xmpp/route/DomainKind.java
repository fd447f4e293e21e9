package org.trestle.xmpp.route;

/** The kind of entity that serves a domain. */
public enum DomainKind {
    /** This server, which hosts the domain's accounts. */
    ACCOUNTS,
    /** A component (XEP-0114) that is connected to some node, or may connect. */
    COMPONENT,
    /** A feature of this server, such as rooms. */
    SERVICE,
    /** Any other domain. It belongs to a remote server, if it exists at all. */
    ANOTHER_SERVER
}
