package org.trestle;

import org.junit.jupiter.api.Test;
import org.trestle.architecture.ArchitectureRules;

final class ArchitectureTest {
    private static final String MUC = "org.trestle.xmpp.feature.muc";
    private static final String STREAM = "org.trestle.xmpp.stream";

    @Test
    void keepsTheHouseRules() {
        ArchitectureRules.of("org.trestle")
                .hasNoCycles()
                .neverSleeps()
                .neverBlocks("org.trestle.node..")
                .hasNoSynchronizedMethods()
                .confines("org.trestle.cluster.raft..", "org.trestle.cluster..", "org.trestle.node..")
                .keepsOut("org.trestle.node..", "org.trestle.xmpp..", "org.trestle.net..")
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
                .keepsOut(MUC + ".delivery", MUC + ".model", MUC + ".store", MUC + ".protocol", MUC + ".maintenance")
                .keepsOut("org.trestle.xmpp.session..", "org.trestle.xmpp.stream..")
                .keepsOut("org.trestle.xmpp.route..", "org.trestle.xmpp.stream..", "org.trestle.xmpp.session..")
                .keepsOut(
                        "org.trestle.xmpp.feature..",
                        "org.trestle.xmpp.route..",
                        "org.trestle.xmpp.session..",
                        "org.trestle.xmpp.stream..");
    }
}
