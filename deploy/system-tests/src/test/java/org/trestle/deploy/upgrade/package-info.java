/** Tests of rolling restarts, and of upgrades from the earlier releases. */
@NullMarked
package org.trestle.deploy.upgrade;

import org.jspecify.annotations.NullMarked;
