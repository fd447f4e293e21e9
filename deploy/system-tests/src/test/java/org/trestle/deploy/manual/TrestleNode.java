package org.trestle.deploy.manual;

import java.io.IOException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

@SuppressWarnings("NullAway.Init")
final class TrestleNode implements BeforeAllCallback, AfterAllCallback {
    private final String trestle;
    private Process process;
    private String json;

    TrestleNode(String trestle) {
        this.trestle = trestle;
    }

    @Override
    public void beforeAll(ExtensionContext context) throws IOException {
        process = new ProcessBuilder(trestle, "dev", "--json")
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        json = String.valueOf(process.inputReader().readLine());
        get("secret");
    }

    /** Returns a field, or a user's password. */
    String get(String name) {
        Matcher field = Pattern.compile(Pattern.quote('"' + name + "\":") + "(?:\"([^\"]*)|(\\d+))")
                .matcher(json);
        if (!field.find()) {
            throw new IllegalStateException("no " + name + " in " + json);
        }
        return field.group(field.group(1) == null ? 2 : 1);
    }

    void drain() throws IOException, InterruptedException {
        Process drain = new ProcessBuilder(trestle, "--node", get("data"), "node", "drain").start();
        if (drain.waitFor() != 0) {
            throw new IllegalStateException(drain.inputReader().readLine());
        }
    }

    @Override
    public void afterAll(ExtensionContext context) throws InterruptedException {
        if (process != null) {
            process.destroy();
            process.waitFor();
        }
    }
}
