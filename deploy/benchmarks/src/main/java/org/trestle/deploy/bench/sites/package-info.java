/** Runs a cluster in several sites with a delay between them, and measures its room messages. */
@NullMarked
package org.trestle.deploy.bench.sites;

import org.jspecify.annotations.NullMarked;
