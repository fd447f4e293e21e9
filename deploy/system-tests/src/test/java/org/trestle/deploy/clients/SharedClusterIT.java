package org.trestle.deploy.clients;

import org.junit.jupiter.api.ClassOrderer;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestClassOrder;

/**
 * Runs several test classes on one {@link SharedCluster}. Failsafe distributes top-level classes over several JVMs, which
 * cannot share a cluster, so the POM excludes the classes that are nested here.
 */
@TestClassOrder(ClassOrderer.OrderAnnotation.class)
@Tag("system")
final class SharedClusterIT {
    @Nested
    final class Compliance extends ComplianceIT {}

    @Nested
    final class OtherClients extends OtherClientsIT {}

    /** Runs last, because its wrong passwords count against the address that all classes use. */
    @Nested
    @Order(Integer.MAX_VALUE)
    final class Conversation extends ConversationIT {}
}
