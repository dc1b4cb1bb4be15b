// The modules that main.js shares with operator.js. A part that is loaded on demand imports them all, because esbuild
// makes one chunk for each set of importers, and the program embeds only one.
import "./chart";
import "./dialog";
import "./fields";
import "./pages/health";
import "./pages/short_list";
import "./refusals";
import "./table";
