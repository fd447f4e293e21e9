package org.trestle.store.blob;

import java.util.Locale;
import java.util.stream.Stream;

/**
 * Where a node gets its credentials for a bucket. Only the chosen source is consulted: there is no chain of fallbacks,
 * so a node never contacts a metadata service unless the operator has asked for that.
 */
public enum S3CredentialSource {
    /** The keys that the operator has entered. */
    KEYS,
    /** The node's shared credentials file, which is read again when it changes. */
    FILE,
    /** The role that STS grants for the token in {@code AWS_WEB_IDENTITY_TOKEN_FILE}, as on Kubernetes. */
    WEB_IDENTITY,
    /** The credentials endpoint that ECS or EKS Pod Identity names in the environment. */
    CONTAINER,
    /** The role of the EC2 instance, from its metadata service. */
    INSTANCE;

    /** Returns the name in commands and in the stored settings. */
    public String id() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Parses an {@link #id}, ignoring case. */
    public static S3CredentialSource of(String id) {
        return Stream.of(values())
                .filter(source -> source.id().equalsIgnoreCase(id.strip()))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(
                        "the source of the credentials must be keys, file, web-identity, container or instance"));
    }
}
