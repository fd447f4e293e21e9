package org.trestle.runtime.config;

/** The configuration is invalid. The message names the file, the line, the option and the expected value. */
public final class ConfigurationException extends Exception {
    private static final long serialVersionUID = 1L;

    public ConfigurationException(String message) {
        super(message);
    }
}
