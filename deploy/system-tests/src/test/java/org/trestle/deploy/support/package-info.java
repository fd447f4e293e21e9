/** The processes, hosts and tools that the tests of several subjects share. */
@NullMarked
package org.trestle.deploy.support;

import org.jspecify.annotations.NullMarked;
