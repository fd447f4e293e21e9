package org.trestle.deploy.calls;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.deploy.support.client.PageScript;

/** Shows the call page in Chromium, in states that need no server. The steps are in {@code src/test/javascript/crowded-call.mjs}. */
@Timeout(600)
@Tag("browser")
final class CallPageIT {
    @Test
    void thePageWorksWithFiftyParticipantsAndOnAPhone() throws Exception {
        PageScript.need();
        assertEquals(
                List.of("no WebRTC", "fifty participants", "on a phone"),
                PageScript.run("crowded-call.mjs", Map.of(), Map.of()));
    }
}
