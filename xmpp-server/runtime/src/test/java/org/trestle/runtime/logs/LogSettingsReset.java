package org.trestle.runtime.logs;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.slf4j.LoggerFactory;

/**
 * Undoes {@link Logs#set} after every test class. A test that runs an entry point installs the rate limit and the log level for
 * the whole JVM, and later tests would then lose log lines.
 */
public final class LogSettingsReset implements AfterAllCallback {
    private static final String OWN_LOGGER = "org.trestle";

    private final LoggerContext logs = (LoggerContext) LoggerFactory.getILoggerFactory();
    private final Level initialLevel = logs.getLogger(OWN_LOGGER).getLevel();

    @Override
    public void afterAll(ExtensionContext context) {
        logs.resetTurboFilterList();
        logs.getLogger(OWN_LOGGER).setLevel(initialLevel);
    }
}
