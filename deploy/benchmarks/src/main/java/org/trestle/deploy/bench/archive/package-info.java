/** The benchmarks of message archives: the cost of archiving, the time of a query, and memory. */
@NullMarked
package org.trestle.deploy.bench.archive;

import org.jspecify.annotations.NullMarked;
