/** Measures what a bridge and a user notice when their node fails. */
@NullMarked
package org.trestle.deploy.bench.pause;

import org.jspecify.annotations.NullMarked;
