package org.trestle;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackages;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.architecture.ArchitectureRules;

final class ArchitectureTest {
    private static final String MUC = "org.trestle.xmpp.feature.muc";
    private static final String STREAM = "org.trestle.xmpp.stream";
    private static final String XMPP = "org.trestle.xmpp.";

    /** The packages of the XMPP server, lowest first. None may import one that is listed after it. */
    private static final List<String> LAYERS = List.of(
            "stream..",
            "policy",
            "endpoint..",
            "session",
            "session.binding",
            "sm",
            "route.bus",
            "replication",
            "route.delivery",
            "route.component",
            "route",
            "component",
            "federation..",
            "feature..",
            "server");

    @Test
    void followsTheArchitectureRules() {
        ArchitectureRules rules = ArchitectureRules.of("org.trestle")
                .hasNoCycles()
                .neverSleeps()
                .neverBlocks("org.trestle.node..")
                .hasNoSynchronizedMethods()
                .usesNoDefaultExecutors()
                .usesSharedMechanisms()
                .confines("org.trestle.cluster.raft..", "org.trestle.cluster..", "org.trestle.node..")
                .keepsOut("org.trestle.node..", "org.trestle.net..")
                // Features register themselves and their commands, and know nothing else of the node.
                .holds(noClasses()
                        .that()
                        .resideInAPackage("org.trestle.xmpp..")
                        .should()
                        .dependOnClassesThat(resideInAPackage("org.trestle.node..")
                                .and(resideOutsideOfPackages(
                                        "..node.subsystem", "..node.console", "..node.config", "..node.shell"))))
                .confines(
                        "org.trestle.node..",
                        "org.trestle.node..",
                        "org.trestle.edge..",
                        XMPP + "feature.*..",
                        XMPP + "server")
                .keepsOut("org.trestle.xmpp..", "org.trestle.net..")
                .keepsOut(
                        "io.netty.channel..",
                        "org.trestle.xmpp.jid..",
                        "org.trestle.xmpp.xml..",
                        "org.trestle.xmpp.stanza..")
                .keepsOut(
                        "org.trestle.xmpp.stream..",
                        "org.trestle.xmpp.jid..",
                        "org.trestle.xmpp.xml..",
                        "org.trestle.xmpp.stanza..")
                .keepsOut(STREAM + ".*..", STREAM)
                .keepsOut(STREAM + ".c2s", STREAM + ".transport..", STREAM + ".component")
                .keepsOut(STREAM + ".component", STREAM + ".transport..", STREAM + ".c2s")
                .keepsOut(STREAM + ".transport.tcp", STREAM + ".transport.websocket", STREAM + ".transport.bosh")
                .keepsOut(MUC + ".protocol", MUC + ".model", MUC + ".store", MUC + ".delivery", MUC + ".commit")
                .keepsOut(MUC + ".delivery", MUC + ".model", MUC + ".store", MUC + ".protocol", MUC + ".maintenance");
        for (int i = 1; i < LAYERS.size(); i++) {
            rules.keepsOut(
                    XMPP + LAYERS.get(i),
                    LAYERS.subList(0, i).stream().map(lower -> XMPP + lower).toArray(String[]::new));
        }
        // Routing and features reach stream management and replication only through the interfaces of session.
        rules.confines(XMPP + "sm", XMPP + "sm", XMPP + "replication", XMPP + "server")
                .confines(XMPP + "replication", XMPP + "replication", XMPP + "server")
                .keepsOut(XMPP + "route.delivery", XMPP + "feature..", XMPP + "component", XMPP + "replication");
    }
}
