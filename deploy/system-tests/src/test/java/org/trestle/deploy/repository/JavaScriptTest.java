package org.trestle.deploy.repository;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.deploy.support.NpmTool;

/** Checks the project's JavaScript, both in the web pages and in the tests. */
@Timeout(300)
@Tag("system")
@Tag("selection")
final class JavaScriptTest {
    @Test
    void passesEslint() throws Exception {
        NpmTool.run(
                "eslint",
                "--max-warnings=0",
                "--config=deploy/system-tests/src/test/javascript/eslint.config.mjs",
                "xmpp-server/admin/src/main/resources/web",
                "deploy/system-tests/src/test/javascript/*.mjs");
    }

    @Test
    void callPagePassesItsUnitTests() throws Exception {
        NpmTool.test("local-media.test.mjs", "page-logic.test.mjs", "call-recovery.test.mjs");
    }

    @Test
    void passesTypeCheck() throws Exception {
        NpmTool.run("tsc", "--project", NpmTool.FOLDER.toString());
    }
}
