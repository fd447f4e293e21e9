package org.trestle.runtime.console;

/** The main functions of the server, in the order in which diagnostics report them. */
public enum HealthCheckCategory {
    LOGINS("logins", "users can log in"),
    BRIDGES("callBridges", "call bridges can connect"),
    MEDIA("media", "media from outside is relayed");

    private final String jsonName;
    private final String description;

    HealthCheckCategory(String jsonName, String description) {
        this.jsonName = jsonName;
        this.description = description;
    }

    /** Returns the name used in JSON. */
    public String jsonName() {
        return jsonName;
    }

    /** Returns the statement that diagnostic reports use to say that this server function works. */
    public String description() {
        return description;
    }
}
