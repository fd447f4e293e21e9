package org.trestle.node.console;

/** The main functions of the server, in the order in which diagnostics report them. */
public enum Purpose {
    LOGINS("logins", "users can log in"),
    BRIDGES("callBridges", "call bridges can connect"),
    MEDIA("media", "media from outside is relayed");

    private final String word;
    private final String words;

    Purpose(String word, String words) {
        this.word = word;
        this.words = words;
    }

    /** Returns the name used in JSON. */
    public String word() {
        return word;
    }

    /** Returns a sentence that is true when the function works. */
    public String words() {
        return words;
    }
}
