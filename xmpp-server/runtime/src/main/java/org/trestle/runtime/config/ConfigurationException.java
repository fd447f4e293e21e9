package org.trestle.runtime.config;

import org.jspecify.annotations.Nullable;

/** The configuration is invalid. The message names the file, the line, the option and the expected value. */
public final class ConfigurationException extends Exception {
    private static final long serialVersionUID = 1L;

    private final @Nullable String option;
    private final boolean mayDependOnOthers;

    public ConfigurationException(String message) {
        this(message, null, false);
    }

    /**
     * @param option the path of the wrong option, or null if the mistake is not that of one option
     * @param mayDependOnOthers whether the value can be wrong only because of other options
     */
    ConfigurationException(String message, @Nullable String option, boolean mayDependOnOthers) {
        super(message);
        this.option = option;
        this.mayDependOnOthers = mayDependOnOthers;
    }

    @Nullable
    String option() {
        return option;
    }

    boolean mayDependOnOthers() {
        return mayDependOnOthers;
    }
}
