package org.trestle.deploy.turn;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.TurnProcess;
import org.trestle.deploy.support.client.Browser;
import org.trestle.deploy.support.client.LocalPages;

/**
 * Two browser peers, restricted to relay candidates, exchange audio, video and data through the relay. The page is
 * {@code src/test/resources/webrtc.html}.
 */
@Tag("browser")
final class WebRtcIT {
    @TempDir
    static Path directory;

    private static TurnProcess relay;
    private static LocalPages pages;
    private static Browser browser;

    @BeforeAll
    static void start() throws Exception {
        Programs.need("chromium", "chromedriver");
        relay = TurnProcess.start(directory);
        pages = new LocalPages(Path.of("system-tests/src/test/resources"));
        browser = Browser.startOrSkip(directory);
        browser.open(pages.address("webrtc.html"));
    }

    @AfterAll
    static void stop() throws Exception {
        if (browser != null) {
            browser.close();
        }
        if (pages != null) {
            pages.close();
        }
        if (relay != null) {
            relay.close();
        }
    }

    @ParameterizedTest
    @CsvSource({"turn, udp, udp", "turn, tcp, tcp", "turns, tcp, tls"})
    void carriesAudioVideoAndData(String scheme, String transport, String leg) throws IOException {
        int port = scheme.equals("turns") ? relay.tlsPort() : relay.port();
        String url = scheme + ":127.0.0.1:" + port + "?transport=" + transport;
        String result = browser.call(
                "call(arguments[0], arguments[1], arguments[2]).then(arguments[3])",
                url,
                TurnProcess.USER,
                TurnProcess.PASSWORD);
        assertTrue(result.startsWith("carried by relay/" + leg), () -> result + "\n" + relay.output());
    }
}
