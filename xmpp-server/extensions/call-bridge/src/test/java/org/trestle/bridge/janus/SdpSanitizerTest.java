package org.trestle.bridge.janus;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.trestle.bridge.janus.SdpSanitizer.MalformedSdpException;

final class SdpSanitizerTest {
    private static final String OFFER = SampleSdp.OFFER;

    @Test
    void keepsWhatJanusNeedsAndDropsTheRest() throws Exception {
        String clean = SdpSanitizer.offer(OFFER + "a=" + SampleSdp.CANDIDATE + "\na=unknown:x\nb=AS:9\na=sendonly\n");
        assertTrue(clean.endsWith("a=simulcast:send l;m;~h\r\na=sendonly\r\n"), clean);
        assertEquals(SdpSanitizer.offer(OFFER), SdpSanitizer.offer(OFFER.replace("\n", "\r\n")));
    }

    @Test
    void acceptsTheBundleOnlySectionOfFirefox() throws Exception {
        String firefox = OFFER.replace("m=video 9", "m=video 0") + "a=bundle-only\n";
        assertEquals(SdpSanitizer.offer(OFFER), SdpSanitizer.offer(firefox));
    }

    @Test
    void namesTheReasonForARefusal() {
        Map.of(
                        "version and an origin", "",
                        "longer than", OFFER + "a=x\n".repeat(10_000),
                        "more than 300 lines", OFFER + "a=x\n".repeat(301),
                        "not valid SDP", OFFER + "a=x:\u00e4\n",
                        "not audio or video", OFFER + "m=application 9 UDP/DTLS/SCTP webrtc-datachannel\n",
                        "fingerprint is missing", OFFER.replace("a=fingerprint", "a=other"),
                        "rtpmap is invalid", OFFER + "a=rtpmap\n",
                        "three simulcast layers", OFFER + "a=rid:x send\n",
                        "section with mid 1", SampleSdp.withPairs(2))
                .forEach((reason, sdp) -> {
                    String message = assertThrows(MalformedSdpException.class, () -> SdpSanitizer.offer(sdp))
                            .getMessage();
                    assertTrue(String.valueOf(message).contains(reason), message);
                });
    }

    @Test
    void answerMustHaveTheSectionsOfTheOffer() throws Exception {
        String offer = SampleSdp.withPairs(39);
        assertTrue(SdpSanitizer.answer(offer, offer).contains("a=mid:77"));
        assertThrows(MalformedSdpException.class, () -> SdpSanitizer.answer(SampleSdp.withPairs(2), offer));
    }

    @Test
    void passesOnOnlyUnicastUdpCandidates() throws Exception {
        String host = SampleSdp.CANDIDATE;
        assertEquals(host, SdpSanitizer.candidate(host + " generation 0 ufrag abcd"));
        for (String unused : List.of(
                host.replace("udp", "tcp"),
                host.replace("50000", "53"),
                host.replace("192.0.2.7", "peer.example"),
                host.replace("192.0.2.7", "224.0.0.1"),
                host.replace("192.0.2.7", "0.0.0.0"))) {
            assertNull(SdpSanitizer.candidate(unused), unused);
        }
        for (String invalid : List.of("", host + "\na=x", host.replace("50000", "70000"))) {
            assertThrows(MalformedSdpException.class, () -> SdpSanitizer.candidate(invalid));
        }
    }

    @Test
    void allOpusSectionsGetTheSameParameters() {
        String mixed = SampleSdp.withPairs(2).replace("a=mid:0\n", "a=mid:0\na=fmtp:111 usedtx=1\n");
        assertEquals(
                List.of("a=fmtp:111 useinbandfec=1", "a=fmtp:111 useinbandfec=1"),
                SdpSanitizer.withUniformOpus(mixed)
                        .lines()
                        .filter(line -> line.startsWith("a=fmtp"))
                        .toList());
    }

    @Test
    void mutatedOfferIsRefusedOrBecomesAFixedPoint() throws Exception {
        Random random = new Random(29);
        int accepted = 0;
        for (int round = 0; round < 3000; round++) {
            StringBuilder mutated = new StringBuilder(OFFER);
            int at = random.nextInt(OFFER.length());
            mutated.replace(at, at + random.nextInt(4), String.valueOf((char) random.nextInt(160)));
            String clean;
            try {
                clean = SdpSanitizer.offer(mutated.toString());
            } catch (MalformedSdpException refused) {
                continue;
            }
            accepted++;
            assertEquals(clean, SdpSanitizer.offer(clean));
            assertFalse(clean.replace("\r\n", "").chars().anyMatch(each -> each < ' ' || each > '~'), clean);
        }
        assertTrue(accepted > 100 && accepted < 2900, "accepted " + accepted);
    }
}
