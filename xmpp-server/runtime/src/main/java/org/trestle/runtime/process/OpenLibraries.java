package org.trestle.runtime.process;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URL;
import java.net.URLConnection;
import java.net.URLStreamHandler;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a process read classes and resources from the JARs that it has started with. An upgrade replaces or deletes those
 * files, and Java would otherwise open them by name when it first needs them.
 */
final class OpenLibraries extends ClassLoader {
    private static final Logger log = LoggerFactory.getLogger(OpenLibraries.class);

    private OpenLibraries(ClassLoader application) {
        super(application);
    }

    /** Must run on the main thread before it starts others, because they inherit its context class loader. */
    static void keep() {
        ClassLoader application = ClassLoader.getSystemClassLoader();
        try {
            // The search opens each JAR for its classes, and the connection puts it into the cache of the "jar"
            // protocol.
            for (URL manifest : Collections.list(application.getResources("META-INF/MANIFEST.MF"))) {
                manifest.openConnection().connect();
            }
        } catch (IOException unreadable) {
            log.warn(
                    "cannot open all libraries, so restart this program at once after an upgrade: {}",
                    unreadable.toString());
        }
        Thread.currentThread().setContextClassLoader(new OpenLibraries(application));
    }

    /** Serves {@link java.util.ServiceLoader}, which bypasses the cache. The libraries for mail and ACME use it late. */
    @Override
    public Enumeration<URL> getResources(String name) throws IOException {
        List<URL> found = new ArrayList<>();
        for (URL resource : Collections.list(super.getResources(name))) {
            found.add(URL.of(URI.create(resource.toString()), new CachedResource(resource)));
        }
        return Collections.enumeration(found);
    }

    private static final class CachedResource extends URLStreamHandler {
        private final URL resource;

        CachedResource(URL resource) {
            this.resource = resource;
        }

        @Override
        protected URLConnection openConnection(URL wrapper) {
            return new URLConnection(wrapper) {
                @Override
                public void connect() {}

                @Override
                public InputStream getInputStream() throws IOException {
                    return resource.openStream();
                }
            };
        }
    }
}
