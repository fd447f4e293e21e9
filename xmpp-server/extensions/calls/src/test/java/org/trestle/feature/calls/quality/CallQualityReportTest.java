package org.trestle.feature.calls.quality;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.trestle.feature.calls.SpaceFixture.await;

import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.feature.calls.BridgeReports;
import org.trestle.feature.calls.live.LiveCall;
import org.trestle.feature.calls.live.LiveCallStore;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;

/** Tests the quality reports of call participants, on two nodes. */
final class CallQualityReportTest {
    private TestCluster cluster;
    private LiveCallStore calls;
    private LiveCall call;
    private Peer bob;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(2);
        calls = new LiveCallStore(cluster.node(0), cluster.timers::now, new SecureRandom());
        cluster.node(0).component("cb1");
        await(calls.hosts().register(BridgeReports.host("cb1." + TestCluster.DOMAIN, "i", "node", "mesh", 6)));
        cluster.settle();
        call = await(calls.start("space"));
        bob = cluster.node(0).client("bob", "desk");
        members(List.of(BridgeReports.member(bob.jid.bare().toString(), "Bob", false)));
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    private void members(List<LiveCall.Member> members) throws Exception {
        await(calls.update(call, current -> current.withMembers(members, cluster.timers.now())));
        cluster.settle();
    }

    /** Returns the error condition, or "stored". */
    private String report(Peer sender, String attributes) throws Exception {
        Element report = Element.parse("<report xmlns='" + CallQualityFeature.NAMESPACE + "' "
                + attributes.replace("CALL", call.jid()) + "/>");
        sender.send(Iq.of(Iq.Type.SET, sender.jid, Jid.of(TestCluster.DOMAIN), "1", report));
        Element error = sender.expect().child("error", Namespaces.CLIENT);
        return error == null ? "stored" : error.children().get(0).name();
    }

    private List<ParticipantQuality> collect() throws Exception {
        CallQualityLog.Collected collected = await(CallQualityLog.collect(cluster.node(0)));
        assertEquals(List.of(), collected.unresponsive());
        return collected.participants();
    }

    @Test
    void theReportsOfOneParticipantAreSummedAcrossNodes() throws Exception {
        report(
                bob,
                "call='CALL' transport='relay-udp' relay='[2001:db8::1]:3478' loss='2' received='100' failures='1'");
        cluster.timers.advance(Duration.ofSeconds(1));
        report(
                cluster.node(1).client("bob", "phone"),
                "call='CALL' transport='none' mode='janus' loss='10.0' failures='2'");

        List<ParticipantQuality> all = collect();
        assertEquals(1, all.size());
        ParticipantQuality quality = all.get(0);
        assertEquals("Bob janus", quality.participant().name() + " " + quality.mode());
        assertEquals(
                MediaTransport.RELAY_UDP,
                Objects.requireNonNull(quality.media()).transport());
        assertEquals(6.0, quality.total().lossPercent().value());
        assertEquals(3, quality.total().failures());
        assertEquals(ParticipantQuality.Rating.POOR, quality.total().rating());
        assertEquals(ParticipantQuality.Rating.FAILED, quality.latest().rating());
    }

    @Test
    void repeatedFailuresAreNotRatedGoodAlthoughMediaFlowsBetweenThem() throws Exception {
        String flawless = "call='CALL' transport='direct' loss='0' rtt='20' received='700' failures='1'";
        List<String> ratings = new ArrayList<>();
        for (int failure = 0; failure < 3; failure++) {
            report(bob, flawless);
            ParticipantQuality quality = collect().get(0);
            ratings.add(quality.representative(true).rating() + " "
                    + quality.representative(false).rating());
        }
        assertEquals(List.of("GOOD GOOD", "GOOD GOOD", "POOR POOR"), ratings);
    }

    @Test
    void invalidReportsAreRefused() throws Exception {
        List<String> invalid = new ArrayList<>(List.of("transport='none'", "call='CALL'", "call='CALL' transport='x'"));
        for (String attribute : List.of(
                "loss='NaN'",
                "loss='100.1'",
                "rtt='-1'",
                "received='1e9'",
                "failures='1001'",
                "relay='a b:1'",
                "mode='&lt;b'")) {
            invalid.add("call='CALL' transport='direct' " + attribute);
        }
        for (String attributes : invalid) {
            assertEquals("bad-request", report(bob, attributes), attributes);
        }
        assertEquals(List.of(), collect());
    }

    @Test
    void onlyAPresentParticipantMayReport() throws Exception {
        String valid = "call='CALL' transport='direct'";
        assertEquals("item-not-found", report(cluster.node(0).client("alice", "desk"), valid));
        assertEquals("item-not-found", report(bob, "call='other@cb1' transport='direct'"));
        assertEquals("stored", report(bob, valid));
        members(List.of());
        assertEquals("item-not-found", report(bob, valid));
    }

    @Test
    void reportsAreRateLimited() throws Exception {
        String valid = "call='CALL' transport='direct' received='1'";
        long burst = QualityReportHandler.CALL_QUALITY_REPORTS.limit().burst();
        for (int i = 0; i < burst; i++) {
            assertEquals("stored", report(bob, valid));
        }
        assertEquals("policy-violation", report(bob, valid));
        assertEquals(burst, collect().get(0).total().received());
    }

    @Test
    void theRecordsAreBoundedPerCallInTotalAndInTime() throws Exception {
        Instant[] now = {Instant.EPOCH};
        CallQualityLog log = new CallQualityLog(cluster.node(0).rpc(), () -> now[0]);
        QualityReport report = new QualityReport("", MediaTransport.NONE, "", "", null, null, 0, 0, 0);
        for (int i = 0; i < 1000; i++) {
            log.add(new ParticipantQuality.Participant("one", "s", Instant.EPOCH, "guest" + i, "", ""), report);
        }
        assertEquals(200, collect().size());
        for (int i = 0; i < 3000; i++) {
            log.add(new ParticipantQuality.Participant("call" + i, "s", Instant.EPOCH, "guest", "", ""), report);
        }
        assertEquals(2000, collect().size());
        now[0] = Instant.EPOCH.plus(Duration.ofHours(25));
        assertEquals(List.of(), collect());
    }
}
