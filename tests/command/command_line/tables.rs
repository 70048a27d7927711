//! Round-trip times, requests, outages and reference curves have one reader, so each variant of a table is tried on all.

use crate::support::{empty_directory, netsplit_line};
use netsplit::internal::figures::readings;
use netsplit::observe::metrics::Metrics;
use netsplit_scenario::internal::file::{Matrix, Scenario};
use std::fs;
use std::path::Path;

const HEAD: &str = "model = 'abd'\nduration = '1h'\n";
const TOPOLOGY: &str = "[topology]\nround_trip_times = 't.csv'\n";
const REQUESTS: &str = "[requests]\ntimes = 't.csv'\n";
const CURVE: &str = "plots = ['x=time,y=mean,reference=t.csv']\n";
const RATES: &str = "plots = ['x=time,y=throughput,reference=t.csv']\n";
const OUTAGES: &str = "[[failures]]\ncrash = 'replica'\ntimes = 't.csv'\n";

/// Each kind with a table that has the same times.
const KINDS: [(&str, &str); 5] = [
    (TOPOLOGY, "rtt (ms),A,B\nA,12.5,250\nB,300,1200.5\nC,300,300\n"),
    (TOPOLOGY, "from,to,rtt (ms)\nA,B,12.5\nA,C,250\nB,C,1200.5\n"),
    (REQUESTS, "path,time (ms)\n/a,12.5\n/b,250\n/c,1200.5\n"),
    (OUTAGES, "node,start (ms),end (ms)\na,12.5,300\nb,12.5,250\nc,300,1200.5\n"),
    (CURVE, "x,latency (ms)\n1,12.5\n2,250\n3,1200.5\n"),
];

fn read(directory: &Path, keys: &str, table: impl AsRef<[u8]>) -> Result<Scenario, String> {
    fs::write(directory.join("s.toml"), format!("{HEAD}{keys}")).expect("a file");
    fs::write(directory.join("t.csv"), table).expect("a file");
    let scenario = Scenario::read(&directory.join("s.toml"), &[]).map_err(|error| format!("{error:#}"))?;
    scenario.check_tables().map_err(|error| error.to_string())?;
    Ok(scenario)
}

/// Returns the summary of the last table, and its warnings on the next line.
fn report(directory: &Path, keys: &str, table: impl AsRef<[u8]>) -> Result<String, String> {
    let mut scenario = read(directory, keys, table)?;
    for figure in scenario.figures(&Metrics::default()) {
        let figure = figure.map_err(|error| format!("{error:#}"))?;
        scenario.tables.extend_from_slice(readings(&figure));
    }
    let table = scenario.tables.last().expect("a table");
    Ok(format!("{table}\n{}", String::from_iter(table.warnings())))
}

fn each_line(table: &str, change: fn(usize, &str) -> String) -> String {
    table.lines().enumerate().map(|(index, line)| change(index, line) + "\n").collect()
}

#[test]
fn all_kinds_accept_the_same_variants() {
    let variants: [fn(&str) -> String; 18] = [
        |it| format!("\u{feff}{}", it.replace('\n', "\r\n")),
        |it| it.replace(',', "\t"),
        |it| it.replace(" (ms)", "_ms").replace(',', " "),
        |it| it.replace(',', ";").replace('.', ","),
        |it| it.replace("1200.5", "\"1,200.5\""),
        |it| it.replace("1200.5", "1.2005E+03"),
        |it| it.replace("1200.5", "1.2005 s"),
        |it| it.replace("(ms)", "[Milliseconds]"),
        |it| format!("Measured in ms\n{}", it.replace(" (ms)", "")),
        |it| format!("sep=,\n{it}"),
        |it| format!("2026 in the US,,\n,,\n{it}"),
        |it| format!("# Exported: 2026-12-24\n# By: us, them\n{it}"),
        |it| format!("Details,Values\n{it}"),
        |it| format!("```csv\n{it}```\n"),
        |it| format!("{it}Total,7\nSource: ping\n"),
        |it| each_line(it, |_, line| format!("{line},remark")).replacen("remark", "Notes", 1),
        |it| each_line(it, |_, line| Vec::from_iter(line.rsplit(',')).join(",")),
        |it| each_line(it, |index, line| format!("{index},{line}"))[1..].to_string(),
    ];
    let directory = empty_directory("accepted");
    for (keys, table) in KINDS {
        for table in variants.map(|variant| variant(table)) {
            let report = report(&directory, keys, &table).expect(&table);
            assert!(
                report.contains(": 3 rows;") && report.contains("from 12.5 ms to 1.2005 s\n"),
                "{table}{report}"
            );
        }
    }
}

#[test]
fn all_kinds_report_the_same_units_and_placeholders() {
    let directory = empty_directory("reported");
    for (keys, table) in KINDS {
        for (old, new, expected) in [
            ("(ms)", "(Seconds)", "as s, from 12.5 s"),
            ("(ms)", "(Sekunden)", "as s, from 12.5 s"),
            (" (ms)", "_secs", "as s, from 12.5 s"),
            (" (ms)", ".s.", "as s, from 12.5 s"),
            (" (ms)", "_usec", "as us, from 12.5 us"),
            (" (ms)", "_US", "as us, from 12.5 us"),
            ("(ms)", "(min)", "as min, from 12 min 30 s"),
            ("250", "N/A", "is a missing value"),
        ] {
            let table = table.replace(old, new);
            let report = report(&directory, keys, &table).expect(&table);
            assert!(report.contains(expected), "{table}{report}");
        }

        // Only a curve is drawn with a placeholder, since its figure shows it.
        for placeholder in ["9999", "-1"] {
            let report = report(&directory, keys, table.replace("250", placeholder));
            assert_eq!(report.is_ok(), keys == CURVE, "{report:?}");
            let (Ok(message) | Err(message)) = report;
            assert!(
                message.contains(&format!("`{placeholder}`")) && message.contains("a placeholder"),
                "{message}"
            );
        }
    }
}

#[test]
fn all_kinds_refuse_the_same_variants() {
    let directory = empty_directory("refused");
    for (keys, table) in KINDS {
        for (content, expected) in [
            (table.replace("(ms)", "(km)").as_bytes(), "t.csv:1: unknown unit"),
            (table.replace("(ms)", "(jiffies)").as_bytes(), "t.csv:1: unknown unit"),
            (table.replace("(ms)", "(0.1 ms)").as_bytes(), "t.csv:1: unknown unit"),
            (table.replace("(ms)", "(10^-3 s)").as_bytes(), "t.csv:1: unknown unit"),
            (table.replace("(ms)", "(tenths of ms)").as_bytes(), "t.csv:1: unknown unit"),
            (table.replace("(ms)", "(x10 ms)").as_bytes(), "t.csv:1: unknown unit"),
            (table.replace("(ms)", "(tenths of a second)").as_bytes(), "t.csv:1: unknown unit"),
            (table.replace("(ms)", "(1/10 ms)").as_bytes(), "t.csv:1: unknown unit"),
            (table.replace("(ms)", "(in 0.1 ms)").as_bytes(), "t.csv:1: unknown unit"),
            (format!("Distance in KM\n{table}").as_bytes(), "t.csv:2: unknown unit"),
            (format!("Bandwidth (Mbps)\n{table}").as_bytes(), "t.csv:2: unknown unit"),
            (format!("In tenths of ms\n{table}").as_bytes(), "t.csv:2: unknown unit"),
            (format!("Measured in seconds\n{table}").as_bytes(), "t.csv:2: contradictory units"),
            (table.replace("250", "\"1,250\"").as_bytes(), "can mean 1250 or 1.250"),
            (table.replace("1200.5", "1200,5").as_bytes(), "more cells than the header"),
            (table.replace("12.5", "about 12").as_bytes(), "t.csv:2: `about 12`"),
            (b"[{\"time\": 1}]", "this is JSON"),
            (b"<table></table>", "this is HTML"),
            (b"#Version: 1.0\n#Fields: date time\n2026-12-24 10:15:00\n", "this is a log"),
            (b"PK\x03\x04\0", "xlsx"),
            (b"\x1f\x8b\x08\0", "gzip"),
        ] {
            let error = report(&directory, keys, content).expect_err(expected);
            assert!(error.contains(expected), "{table}{error}");
        }
    }
}

#[test]
fn a_table_with_a_doubtful_unit_keeps_its_meaning_in_stored_files() {
    let directory = empty_directory("stored-units");
    for (table, is_refused, expected) in [
        ("latency (tenths of a second),A\nA,5\n", true, "from 5 s"),
        ("from,to,rtt (1/10 s)\nA,B,5\n", true, "from 5 s"),
        ("Latency (tenths of ms)\nr,A\nA,5\n", true, "from 5 ms"),
        ("Distance in KM\nr,A\nA,5\n", true, "from 5 ms"),
        ("from,to,rtt_ms (min)\nA,B,5\n", false, "from 5 ms"),
        ("from,to,\"RTT (ms, min)\"\nA,B,5\n", false, "from 5 ms"),
        ("from,to,rtt_ms (us-east-1)\nA,B,5\n", false, "from 5 ms"),
        ("from,to,RTT (min)\nA,B,5\n", false, "from 5 min"),
        ("Slow links (Mbps) measured in seconds\nr,A\nA,5\n", false, "from 5 s"),
    ] {
        assert_eq!(read(&directory, TOPOLOGY, table).is_err(), is_refused, "{table}");

        // Stored files are read without `check_tables`.
        let stored = Scenario::read(&directory.join("s.toml"), &[]).expect(table);
        let summary = stored.tables[0].to_string();
        assert!(summary.contains(expected), "{table}{summary}");
    }
}

#[test]
fn columns_and_units_are_found_as_published() {
    let directory = empty_directory("published");
    let list = "src_region,src_tier,dst_region,min_rtt,avg_rtt\nA,fast,B,1,2\nA,slow,B,3,4\n";
    for (section, keys, table, expected) in [
        (TOPOLOGY, "where.src_tier = 'slow'", list, "`src_region`, `dst_region`, `avg_rtt` as ms, from 4 ms"),
        (TOPOLOGY, "columns = ['a', 'b', 'p99']\nunit = 's'", "a,b,p50,p99\nA,B,1,2\n", "from 2 s"),
        (TOPOLOGY, "", "Region(s),A\nA,5\n", "from 5 ms"),
        (TOPOLOGY, "", "us-east,A\nA,5\n", "from 5 ms"),
        (TOPOLOGY, "", "Latency (US),A\nA,5\n", "from 5 ms"),
        (TOPOLOGY, "", "from,to,rtt\n,,us\nA,B,5\n", "from 5 us"),
        (TOPOLOGY, "", "r,A,B\nB,5\nC,6,7\n", "`C` matches no column"),
        (REQUESTS, "", "at\nsoon\n2s\n", "`soon` is taken for the header"),
        (TOPOLOGY, "", "from,to,value,unit\nA,B,0.08,s\n", "from 80 ms"),
        (TOPOLOGY, "", ",rtt_s,rtt_s\nto,A,B\nA,0,0.08\nB,0.08,0\n", "to 80 ms"),
        (TOPOLOGY, "", "from;to;rtt_us\nA;B;80.500\n", "is read with a decimal point"),
        (TOPOLOGY, "", "from;to;rtt_us\nA;B;1.130.000\n", "from 1.13 s"),
        (REQUESTS, "", "date,time\n2026-12-24,23:59:59\n2026-12-25,00:00:01\n", "to 2 s"),
        (REQUESTS, "", "time (CET)\n2026-12-24 10:15\n", "names a time zone"),
        (REQUESTS, "", "at,time\n2026-12-24 10:15,12ms\n", "`at` has dates"),
        (OUTAGES, "unit = 'min'", "start,duration\n1798106400,5\n1798106520,1\n", "from 0 ms to 5 min\n"),
        (CURVE, "", "x,y\n1,800\n2,900\n# All in microseconds\n", "microseconds` mentions a unit"),
        (RATES, "", "Requests per minute\nx,y\n0,3000\n3,4200\n", "mentions a rate"),
        (CURVE, "", "ours,t\n20,1\n30,2\n", "x is `t`"),
        (RATES, "", "time,rpm\n0,3000\n3,4200\n", "the unit of `rpm` is ignored"),
        (TOPOLOGY, "", "ms A B\nA  0 8\nB    2\n", "`B` begins a short row"),
        (
            TOPOLOGY,
            "",
            "src_cloud,src_region,dst_cloud,dst_region,rtt\nx,A,y,B,8\n",
            "`src_region`, `dst_region`",
        ),
        (TOPOLOGY, "", "r,A,B\nA,0,8\nB,8,0\nGrand Total,4,4\n", "`Grand Total` is taken for a remark"),
        (TOPOLOGY, "", "receiver,sender,rtt\nA,B,8\nB,A,9\n", "`sender`, `receiver`"),
        (TOPOLOGY, "", "to,A,B\nfrom,,\nA,0,8\nB,9,0\n", ": 2 rows;"),
        (TOPOLOGY, "", "1 2 210\n1 3 100\n2 3 150\n", "`1` is taken for the corner of a matrix"),
        (TOPOLOGY, "", "from,to,rtt,rate\n,,us,Mbps\nA,B,5,94\n", "from 5 us"),
        (CURVE, "", "t,ms\n-2s,20\n12s,30\n", "from -2 s to 12 s"),
        (OUTAGES, "", "node,start,duration\na,1s,2s\n", "from 1 s to 3 s"),
    ] {
        let report = report(&directory, &format!("{section}{keys}"), table).expect(table);
        assert!(report.contains(expected), "{table}{report}");
    }

    for (section, keys, table, expected) in [
        (TOPOLOGY, "", list, "`where` can select rows"),
        (TOPOLOGY, "where.src_tier = 'quick'", list, "expected one of fast, slow"),
        (TOPOLOGY, "", "from,to,min_rtt,max_rtt\nA,B,1,2\n", "set `columns`"),
        (OUTAGES, "unit = 's'", "node,start_ms,end_ms\na,1,2\n", "`start_ms` says ms, but `unit` says s"),
        (OUTAGES, "", "start,end\n2026-12-24 10:15,5min\n", "set `last_column = "),
        (OUTAGES, "", "start,duration\n1s,PT5M\n", "expected a length"),
        (TOPOLOGY, "place.replica = ['a', 'b']", "r,A,B\na,0,5\nb,5,0\n", "row `a` matches no column"),
        (
            TOPOLOGY,
            "place.replica = ['A']",
            "a,b,rtt,src_os,dst_os\nA,B,8,x,y\n",
            "1 row; `src_os`, `dst_os`",
        ),
        (TOPOLOGY, "", "1,2,8\n", "no times"),
        (TOPOLOGY, "", "u,v,rtt\n1,2,8\n1,3,9\n", "the key `columns`"),
        (TOPOLOGY, "", "probe,address,rtt\n1,10.0.0.2,8\n1,10.0.0.3,9\n", "the key `columns`"),
        (TOPOLOGY, "", "from,to,duration,unit,rtt,unit\nA,B,10,s,8,ms\n", "contradictory units"),
        (TOPOLOGY, "", "from,to,rtt_cs\nA,B,8\n", "unknown unit of time in `rtt_cs`"),
        (TOPOLOGY, "", "from,to,rtt,unit\nA,B,8,0.1ms\n", "unknown unit of time in `0.1ms`"),
        (CURVE, "", "x,y,unit\n1,8,slots\n2,9,slots\n", "unknown unit of time in `slots`"),
        (OUTAGES, "", "host,start,end\na,1s,2s\n", "no column \"node\""),
    ] {
        let error = report(&directory, &format!("{section}{keys}"), table).expect_err(table);
        assert!(error.contains(expected), "{table}{error}");
    }
}

/// Asserts that a table is refused with `error`, which names the key of each answer. With that key, the summary has the text.
fn assert_settled(directory: &Path, keys: &str, table: &str, error: &str, answers: &[(&str, &str)]) {
    let found = report(directory, keys, table).expect_err(table);
    assert!(found.contains(&format!("t.csv:{error}")), "{table}{found}");

    for (answer, expected) in answers {
        let key = answer.split([' ', '.']).next().expect("a key");
        assert!(found.contains(&format!("`{key}")), "{key}: {found}");
        let others = keys.lines().filter(|line| !line.starts_with(&format!("{key} ")));
        let keys = format!("{}\n{answer}", Vec::from_iter(others).join("\n"));

        let summary = report(directory, &keys, table).expect(&keys);
        assert!(summary.contains(expected) && summary.ends_with('\n'), "{keys}\n{table}{summary}");

        // A failure file keeps the reading.
        let scenario = read(directory, &keys, table).expect(&keys);
        let text = scenario.text_with_requests(str::to_string);
        let stored = read(directory, &text[HEAD.len()..], table).expect(&text);
        assert_eq!(stored.text_with_requests(str::to_string), text);
        assert_eq!(stored.requests, scenario.requests);
    }
}

#[test]
fn doubtful_outages_are_refused_until_a_key_decides() {
    let directory = empty_directory("doubtful-outages");
    let settles = |keys: &str, table: &str, error: &str, answers: &[(&str, &str)]| {
        assert_settled(&directory, &format!("{OUTAGES}{keys}"), table, error, answers);
    };

    let ends = [("missing_end = 'skip'", "1 row; `start`"), ("missing_end = 'never'", "2 rows; `start`")];
    settles(
        "",
        "start,end\n1s,\n3s,4s\n",
        "2: the outage has no end, but another one follows on line 3",
        &ends,
    );
    settles("", "node,start,duration\na,3s,1s\na,1s,N/A\n", "3: the outage has no end", &ends);

    let placeholders = [("missing = [9999]", "to 4 s"), ("missing = []", "to 2 h 46 min 39 s")];
    settles("unit = 's'", "start,end\n1,2\n4,9999\n", "3: `9999` looks like a placeholder", &placeholders);
    let table = "start,duration_min\n2026-12-02 10:00,9999\n2026-12-24 10:00,15\n";
    settles("", table, "2: `9999` looks like a placeholder", &[("missing = []", "2 rows")]);
    for end in ["9999-12-31", "2099-12-31 23:59:59", "31.12.9999", "1970-01-01 01:00:00"] {
        let table = format!("start,end\n2026-12-24 10:00,2026-12-24 10:05\n2026-12-24 10:10,{end}\n");
        settles("", &table, "3: `", &[(&format!("missing = ['{end}']"), "from 0 ms to 10 min")]);
    }

    let lengths = [("last_column = 'end'", "to 2 s"), ("last_column = 'duration'", "to 3 s")];
    settles("columns = ['Beginn', 'Dauer']", "Beginn,Dauer\n1s,2s\n", "1: `Dauer` can be the end", &lengths);

    let halves = "date,start,start_half,end,end_half\n12/24/2026,11:50,am,12:10,p.m.\n";
    let joined = [("columns = ['start + start_half', 'end + end_half']", "from 0 ms to 20 min")];
    settles("columns = ['start', 'end']", halves, "1: `start_half` continues the times of `start`", &joined);
    settles(
        "columns = ['start + start_half', 'end']",
        halves,
        "1: `end_half` continues the times of `end`",
        &joined,
    );

    for other in ["api", "API.", "A P I", "ＡＰＩ"] {
        let table = format!("service,start,end\nAPI,1s,2s\nAPI 2,1s,2s\n{other},3s,4s\n");
        let both = format!("where.service = ['API', '{other}']");
        let answers = [(&*both, "2 rows"), ("where.service = ['API']", "1 row")];
        settles(
            "where = { service = 'API' }",
            &table,
            &format!("4: `{other}` in `service` nearly"),
            &answers,
        );
    }
}

#[test]
fn doubtful_requests_are_refused_until_a_key_decides() {
    let directory = empty_directory("doubtful-requests");
    let settles = |keys: &str, table: &str, error: &str, answers: &[(&str, &str)]| {
        assert_settled(&directory, &format!("{REQUESTS}{keys}"), table, error, answers);
    };

    let offsets = "time,zone\n2026-12-24 10:00,UTC\n2026-12-24 10:30,+01:00\n2026-12-24 10:40,Z\n";
    let answers = [("column = 'time + zone'", "to 1 h 10 min"), ("ignore = ['zone']", "to 40 min")];
    settles("", offsets, "1: `zone` continues the times of `time`", &answers);
    let halves = [("column = 'time + half'", "to 2 s")];
    settles("", "time,half\n11:59:59,AM\n12:00:01,PM\n", "1: `half` continues", &halves);
    let times = [("column = 'date + time'", "to 5 min")];
    settles(
        "column = 'date'",
        "date,time\n2026-12-24,10:15\n2026-12-24,10:20\n",
        "1: `time` continues",
        &times,
    );

    for (name, table, problem) in [
        ("tz", "time,tz\n2026-12-24 10:15,CET\n2026-12-24 10:16,EST\n", "has time zones"),
        ("zone", "time,zone\n2026-12-24 10:15,UTC\n2026-12-24 10:16,Asia/Tokyo\n", "has time zones"),
        ("Date", "Date,time\nJan 14,10:00:00\nJan 15,10:00:01\n", "has days"),
        ("RequestCount", "time,RequestCount\n1s,1\n2s,50\n", "has counts"),
    ] {
        settles("", table, &format!("1: `{name}` {problem}"), &[(&format!("ignore = ['{name}']"), "2 rows")]);
    }

    let gaps = "interarrival_ms,at_ms\n100,100\n90,190\n";
    settles(
        "column = 'interarrival_ms'",
        gaps,
        "1: `interarrival_ms` seems",
        &[("column = 'at_ms'", "to 190 ms")],
    );
    let both = [("where.status = [200, '200.0']", "2 rows")];
    settles("where = { status = 200 }", "time,status\n1s,200\n2s,200.0\n3s,20\n", "3: `200.0`", &both);
}

#[test]
fn doubtful_round_trips_are_refused_until_a_key_decides() {
    let directory = empty_directory("doubtful-round-trips");
    let seconds = [("unit = 's'", "from 80 ms"), ("unit = 'ms'", "from 80 us")];
    let rows = [("rows = 'destinations'", "2 rows"), ("rows = 'sources'", "2 rows")];
    let one_way = [("one_way = true", "to 4 ms"), ("one_way = false", "to 4 ms")];
    for (table, error, answers) in [
        ("from,to,rtt,rtt_unit\nA,B,0.08,s\n", "2: `s` mentions a unit", &seconds[..]),
        ("from,to,metric,value\nA,B,rtt_seconds,0.08\n", "2: `rtt_seconds` mentions", &seconds),
        ("from,to,rtt\nA,B,0.08\n# All in seconds\n", "3: `# All in seconds` mentions", &seconds),
        (
            "r,A,B\nA,0,8\nB,0,0\n",
            "3: `0` looks like",
            &[("missing = [0]", "from 8 ms"), ("missing = []", "from 0")],
        ),
        (
            "r,A,Total\nA,1,8\nTotal,8,4\n",
            "1: `Total` looks like a total",
            &[("ignore = ['Total']", "to 1 ms")],
        ),
        ("r,All,A,B\nA,9,0,8\nB,9,8,0\n", "1: `All` looks like a total", &[("ignore = ['All']", "to 8 ms")]),
        (
            "from,to,rtt\nA,B,8\nA,Mean,9\n",
            "3: `Mean` looks like a total",
            &[("ignore = ['Mean']", "to 8 ms")],
        ),
        ("to \\ from (ms),A,B\nA,0,8\nB,9,0\n", "1: `to", &rows),
        ("receiver/sender,A,B\nA,0,8\nB,9,0\n", "1: `receiver", &rows),
        ("dst,A,B\nA,0,8\nB,9,0\n", "1: `dst` suggests that the rows are the destinations", &rows),
        ("from,A,B\nto,,\nA,0,8\nB,9,0\n", "2: `to` suggests", &rows),
        ("from,to,one_way_ms\nA,B,4\n", "1: `one_way_ms` suggests", &one_way),
        ("One-way delay\n,A,B\nA,0,4\nB,4,0\n", "1: `One-way delay` suggests", &one_way),
        ("from,to,loss\nA,B,5\n", "1: `loss` names no", &[("columns = ['from', 'to', 'loss']", "to 5 ms")]),
        (",,loss,rtt\n,,mean,max\nsrc,dst,,\nA,B,0.5,8\n", "1: `loss` names no", &[]),
    ] {
        assert_settled(&directory, TOPOLOGY, table, error, answers);
    }
}

#[test]
fn keys_give_the_times_of_a_matrix_their_direction() {
    let directory = empty_directory("direction");
    let digest = |keys: &str, table: &str| {
        read(&directory, &format!("{TOPOLOGY}place = {{ replica = ['A'], client = ['B'] }}\n{keys}"), table)
            .expect(keys);
        netsplit_line(&directory, "run s.toml --duration 100ms --json").json()["digest"].clone()
    };
    let plain = digest("", "r,A,B\nA,0,8\nB,20,0\n");
    assert_eq!(digest("rows = 'destinations'", "dst,A,B\nA,0,20\nB,8,0\n"), plain);
    assert_ne!(digest("rows = 'sources'", "dst,A,B\nA,0,20\nB,8,0\n"), plain);
    assert_eq!(digest("one_way = true", "one way,A,B\nA,0,4\nB,10,0\n"), plain);
}

#[test]
fn further_columns_are_not_taken_for_the_regions_of_a_list() {
    let directory = empty_directory("further");
    for (table, expected) in [
        ("a,b,rtt,src_bytes,dst_bytes\nA,B,8,100,90\n", "`a`, `b`, `rtt`"),
        ("a,b,rtt,source,time_to_live\nA,B,8,atlas,64\n", "`a`, `b`, `rtt`"),
        ("sender_bytes,from,to,rtt\n100,A,B,8\n", "`from`, `to`, `rtt`"),
        ("src_cloud,src,dst_cloud,dst,rtt\nx,A,y,B,8\n", "`src`, `dst`, `rtt`"),
        ("src_port,dst_port,src_ip,dst_ip,rtt\n80,90,10.0.0.1,10.0.0.2,8\n", "`src_ip`, `dst_ip`, `rtt`"),
        ("cloud,tier,src,dst,rtt\nx,fast,1,2,8\n", "`src`, `dst`, `rtt`"),
        ("src_dc,dst_dc,src_cloud,dst_cloud,rtt\n1,2,x,y,8\n", "`src_dc`, `dst_dc`, `rtt`"),
        ("date,src_bytes,dst_bytes,a,b,rtt,rtt_stddev\n2026-12-24,100,90,A,B,8,1\n", "`a`, `b`, `rtt`"),
        ("src_lat,src_lon,src_city,dst_city,rtt\n59.9,10.7,A,B,8\n", "`src_city`, `dst_city`, `rtt`"),
        ("target,probe,rtt\nA,B,8\n", "`probe`, `target`, `rtt`"),
    ] {
        let report = report(&directory, TOPOLOGY, table).expect(table);
        assert!(report.contains(expected) && report.ends_with('\n'), "{table}{report}");
    }
}

#[test]
fn addresses_are_names_like_any_other() {
    let directory = empty_directory("addresses");
    // The path must not be renamed.
    let report = |table: &str| {
        let report = report(&directory, TOPOLOGY, table);
        report.map(|text| text.replace(&directory.display().to_string(), ""))
    };
    let tables =
        ["A B 40ms\nA C 60ms\nB C 90ms\n", "A,B,40\nA,C,60\nB,C,90\n", "rtt,A,B\nA,1,40\nB,40,1\nC,9,9\n"];

    for table in tables {
        let expected = report(table).expect(table);
        for address in ["10.0.0.N", "192.168.100.10N", "10.0.0.N:7000", "2001:db8::N", "[::N]:80"] {
            let rename = |text: &str| {
                let names =
                    [("A", "1"), ("B", "2"), ("C", "3")].map(|(name, n)| (name, address.replace('N', n)));
                names.iter().fold(text.to_string(), |text, (name, address)| text.replace(name, address))
            };
            assert_eq!(report(&rename(table)), Ok(rename(&expected)));
        }
    }

    let error = report("A B 40 7\nA C 60 8\n").expect_err("two columns of times");
    assert!(error.contains("without a header: add one"), "{error}");
}

#[test]
fn a_condition_can_be_a_number() {
    let keys = format!("{REQUESTS}where = {{ status = 200 }}\n");
    let scenario = read(&empty_directory("number"), &keys, "time,status\n1s,200\n2s,500\n3s,200\n");
    assert_eq!(scenario.map(|scenario| scenario.requests.len()), Ok(2));
}

#[test]
fn harmless_text_gets_no_warning() {
    let directory = empty_directory("harmless");
    for (keys, table) in [
        (TOPOLOGY, "Pings of 30 days\nr,us,East US\nus,0,8\nEast US,8,0\n"),
        (TOPOLOGY, "from \\ to,A,B\nA,0,8\nB,9,0\n"),
        (TOPOLOGY, "to,A,B\nfrom,,\nA,0,8\nB,9,0\n"),
        (TOPOLOGY, "city-to-city,A,B\nA,0,8\nB,9,0\n"),
        (TOPOLOGY, "from,to,rtt,unit\nA,B,8,(ms)\nB,A,8,\n"),
        (REQUESTS, "time,unit\n1798106400,nginx.service\n"),
        (TOPOLOGY, "from,to,rtt,rtt_unit,place\nA,B,8,ms,us-east-1\n"),
        (REQUESTS, "time,request,retry_count,zone\n2026-12-24 10:15,GET,200,UTC\n"),
        (OUTAGES, "node,date,start,end\na,2026-12-24,10:15,10:20\n"),
        (TOPOLOGY, "dst,A,B\nA,0,8\nB,8,0\n"),
        (TOPOLOGY, "from,to,rtt,country\nA,B,8,us\nB,C,999.42,de\n"),
        (REQUESTS, "time,timezone\n2026-12-24T10:15:00Z,Europe/Oslo\n"),
        (
            REQUESTS,
            "time,zone,change,count\n2026-12-24 10:15,us-east-1a,-10,1\n2026-12-24 10:16,b,3,1\n2026-12-24 10:17,b,4,1\n",
        ),
        (REQUESTS, "time\n1970-01-01 00:00:00\n1970-01-01 00:00:05\n"),
        (OUTAGES, "node,start,end\na,1s,2s\na,3s,\nb,4s,5s\n"),
        (RATES, "Requests per second\nx,y\n0,50\n3,70\n"),
    ] {
        let report = report(&directory, keys, table).expect(table);
        assert!(report.ends_with('\n'), "{table}{report}");
    }
}

#[test]
fn the_dates_of_a_curve_are_on_the_clock_of_the_run() {
    let directory = empty_directory("dated");
    let keys = format!("{CURVE}{}", REQUESTS.replace("t.csv", "requests.csv"));
    fs::write(directory.join("requests.csv"), "time\n2026-12-24 10:00\n").expect("a file");

    for curve in [
        "time,mean\n2026-12-24T10:05:00Z,20\n2026-12-24T11:20:00+01:00,30\n",
        "date,time,mean\n24.12.2026,10:05:00,20\n24.12.2026,10:20:00,30\n",
        "timestamp,ms\n1798106700,20\n1798107600,30\n",
    ] {
        let summary = report(&directory, &keys, curve).expect(curve);
        assert!(summary.contains("from 5 min to 20 min; y") && summary.ends_with('\n'), "{curve}{summary}");

        let error = report(&directory, CURVE, curve).expect_err(curve);
        assert!(error.contains("gives the run a date"), "{curve}{error}");
    }
}

#[test]
fn files_of_outages_share_one_clock() {
    let directory = empty_directory("clock");
    let keys = format!("{OUTAGES}{}", OUTAGES.replace("t.csv", "early.csv"));
    fs::write(directory.join("early.csv"), "start,end\n2026-03-01 10:00,2026-03-01 10:20\n").expect("a file");

    let scenario = read(&directory, &keys, "start,end\n2026-03-01 10:30,2026-03-01 10:50\n").expect("valid");
    assert!(scenario.tables[0].to_string().ends_with("from 30 min to 50 min"), "{:?}", scenario.tables);

    let error = report(&directory, &keys, "start,end\n10:30:00,10:50:00\n").expect_err("two clocks");
    assert!(error.contains("need their dates"), "{error}");
}

#[test]
fn a_misspelt_text_in_a_list_of_where_is_refused() {
    let keys = format!("{OUTAGES}where.service = ['DB', 'Wbe']");
    let error = report(&empty_directory("where-list"), &keys, "service,start,end\nWeb,0s,1s\nDB,2s,3s\n");
    assert!(error.expect_err("a misspelt text").contains("no row where service is \"Wbe\""));
}

#[test]
fn the_outages_of_a_service_hit_all_its_nodes() {
    let directory = empty_directory("service");
    let keys = format!("{OUTAGES}columns = ['began', 'duration']\nwhere.service = 'API'");
    read(&directory, &keys, "service,began,duration\nWeb,0s,1s\nAPI,10ms,20ms\n").expect("valid");

    let output = netsplit_line(&directory, "run s.toml --duration 100ms --trace t.jsonl");
    output.assert_contains("note: t.csv: 1 row; `began`, `duration` as durations, from 10 ms to 30 ms\n");
    let trace = fs::read_to_string(directory.join("t.jsonl")).expect("a trace");
    assert_eq!(trace.lines().filter(|line| line.contains("\"crash\":")).count(), 3, "{trace}");
}

#[test]
fn a_saved_sweep_notices_an_edit_of_its_table() {
    let directory = empty_directory("saved");
    read(&directory, OUTAGES, "start,end\n10ms,20ms\n").expect("valid");
    netsplit_line(&directory, "plot s.toml --duration 100ms --seeds 1 --part 1/1 --out part").assert_code(0);

    fs::write(directory.join("t.csv"), "start,end\n10ms,30ms\n").expect("a file");
    netsplit_line(&directory, "merge part").assert_code(2).assert_contains("another sweep");
}

#[test]
fn tables_inside_a_failure_file_open() {
    let directory = empty_directory("stored");
    let misspelt = "r,Oslo,Lima\nOslo,0,200\nLmia,100,0\n";
    let open = |text: String| {
        let matrix = |file: &str| Ok(Matrix { file: file.to_string(), text: misspelt.to_string() });
        Scenario::parse(String::new(), String::new(), text, &[], matrix).expect("it opens")
    };

    // Releases accepted this table.
    let problem = "t.csv:3: row `Lmia` matches no column, and column `Lima` no row";
    assert!(report(&directory, TOPOLOGY, misspelt).expect_err(problem).contains(problem));
    assert!(open(format!("{HEAD}{TOPOLOGY}")).tables[0].warnings().any(|it| it.contains(problem)));

    let keys = format!("{REQUESTS}where.of = 'a'\n{OUTAGES}columns = ['time', 'duration']\nwhere.of = 'b'");
    let scenario = read(&directory, &keys, "of,time,duration\na,1s,1s\na,2s,1s\nb,3s,4s\n").expect("valid");
    let stored = open(scenario.text_with_requests(str::to_string));
    assert_eq!(stored.requests, scenario.requests);
    assert!(stored.tables[1].to_string().ends_with("from 3 s to 7 s"), "{:?}", stored.tables);
}
