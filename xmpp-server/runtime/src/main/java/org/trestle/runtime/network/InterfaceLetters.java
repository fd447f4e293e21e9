package org.trestle.runtime.network;

import java.util.List;

/**
 * Replaces the letters in a list of listen addresses with the names of the interfaces that they mean now. A letter is a
 * position, so a service that kept it would move to another network when an interface lost its address.
 */
public final class InterfaceLetters {
    private InterfaceLetters() {}

    static boolean isLetter(String word) {
        return word.matches("[A-Za-z]");
    }

    /** Resolves the letters on this host. A letter without an interface stays, so that binding it reports the error. */
    public static List<String> resolve(List<String> words) {
        return words.stream().anyMatch(InterfaceLetters::isLetter)
                ? resolve(words, HostNetworkReader.readOrEmpty())
                : words;
    }

    static List<String> resolve(List<String> words, HostNetwork network) {
        return words.stream().map(word -> resolve(word, network)).toList();
    }

    private static String resolve(String word, HostNetwork network) {
        try {
            return network.interfaceName(word);
        } catch (IllegalArgumentException tooFewInterfaces) {
            return word;
        }
    }
}
