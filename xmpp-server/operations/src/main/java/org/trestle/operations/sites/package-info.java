/** What the failure of each site would mean, and the commands with which a site takes over and rejoins. */
@NullMarked
package org.trestle.operations.sites;

import org.jspecify.annotations.NullMarked;
