//! Figures are fit for a slide: the plot keeps its room, all lines are named, and text in any script is drawn or gets a warning.

use super::over_seeds::{key, runs};
use super::{assert_nothing_overlaps, texts};
use netsplit::internal::figures::SweepData;
use netsplit::plot::{Drawing, Plot, Runs};

/// Draws three loads for each of so many designs.
fn draw(designs: usize, description: &str) -> Drawing {
    let names =
        Vec::from_iter((0..designs).map(|design| format!("design {}", char::from(b'A' + design as u8))));
    let pairs =
        [5, 10, 20].into_iter().flat_map(|load| names.iter().zip(0..).map(move |design| (load, design)));
    let settings: Vec<Runs> = pairs
        .map(|(load, (name, place))| runs(&[&load.to_string(), name], load + place, place % 2 == 0, 0..1))
        .collect();
    let keys = [
        key("clients", &["5", "10", "20"]),
        key("design", &Vec::from_iter(names.iter().map(String::as_str))),
    ];

    let plot: Plot = description.parse().expect(description);
    SweepData { title: "A title", keys: &keys, settings: settings.iter().collect() }
        .draw(&plot)
        .expect(description)
}

/// Returns the corners of the two axes of each panel, from the upper end of the vertical one.
fn axes(svg: &str) -> Vec<Vec<(f64, f64)>> {
    let black = svg
        .lines()
        .filter(|line| line.starts_with("<polyline") && line.contains("#000000\" stroke-width=\"2\""));
    let lists = black.filter_map(|line| line.split("points=\"").nth(1)?.split('"').next());
    let number = |text: &str| text.parse::<f64>().expect("a number");
    let corners = |list: &str| {
        Vec::from_iter(
            list.split_whitespace().filter_map(|it| it.split_once(',')).map(|(x, y)| (number(x), number(y))),
        )
    };
    lists.map(corners).filter(|corners| corners.len() == 3 && corners[0].0 == corners[1].0).collect()
}

#[test]
fn the_plot_has_three_fifths_of_the_height_and_every_line_has_its_name() {
    let long_title = "title=A title that is too long for one line of a slide and goes on and on until it needs a second and a third";
    for (designs, keys) in [
        (2, "y=throughput"),
        (7, "y=availability"),
        (24, "y=throughput"),
        (6, "kind=cdf"),
        (7, "y=p99,kind=bars"),
    ] {
        for looks in ["size=slide", "size=column", &format!("size=slide,{long_title}")] {
            let svg = draw(designs, &format!("{keys},{looks}")).svg();
            assert_nothing_overlaps(&svg);

            let height: f64 = svg
                .split("viewBox=\"")
                .nth(1)
                .and_then(|it| it.split(['"', ' ']).nth(3)?.parse().ok())
                .expect("a height");
            let axes = &axes(&svg)[0];
            assert!(
                axes[1].1 - axes[0].1 >= 0.6 * height,
                "{designs} of {keys},{looks}: {axes:?} of {height}"
            );
            let last = format!("design {}<", char::from(b'A' + designs as u8 - 1));
            assert!(svg.contains(&last) && !svg.contains('…'), "{designs} of {keys},{looks}");
        }
    }
}

#[test]
fn settings_over_time_share_a_panel_on_request() {
    let panels = |keys: &str| axes(&draw(1, &format!("x=time,y=throughput,{keys}")).svg()).len();
    assert_eq!(["", "panels=true", "lines=clients", "lines=operation"].map(panels), [1, 3, 1, 1]);
}

#[test]
fn a_reference_is_left_out_on_an_axis_of_names() {
    let drawing = draw(2, "x=design,y=throughput,reference=[theory: x,limit: 15]");
    assert!(
        drawing.warnings.iter().any(|warning| warning.contains("`theory` is left out")),
        "{:?}",
        drawing.warnings
    );
    assert!(drawing.svg().contains(">limit<") && !drawing.svg().contains(">theory<"));
}

#[test]
fn a_chinese_title_wraps_and_takes_the_glyphs_of_a_font() {
    let title =
        "多数派越大，延迟越高：网络分区期间各地区客户端的读写延迟与可用性对比（五个副本，三个数据中心）";
    let svg = draw(1, &format!("y=throughput,title={title}")).svg();
    let lines = Vec::from_iter(texts(&svg).into_iter().map(|(text, _)| text).filter(|text| !text.is_ascii()));
    assert!(lines.len() == 2 && lines.concat() == title, "{lines:?}");

    // Without a font, all characters are the same box.
    let [one, other] = ["多", "少"].map(|title| draw(1, &format!("y=throughput,title={title}")));
    let lacks_font = one.warnings.iter().any(|warning| warning.contains("no font for PNG and PDF has `多`"));
    assert_eq!(one.file("pdf") == other.file("pdf"), lacks_font);
    if lacks_font {
        netsplit_tests::skip::announce_outside_ci("no font has Chinese glyphs");
    }
}

#[test]
fn text_that_cannot_be_drawn_well_gets_a_warning() {
    for (keys, expected) in [
        ("title=אב", "from left to right"),
        ("title=زمن", "from left to right"),
        ("title=\u{10fffd}", "no font for PNG and PDF has"),
        ("font=none.ttf", "font is `none.ttf`"),
        ("font=No Such Family", "expected an installed family"),
    ] {
        let warnings = draw(1, &format!("y=throughput,{keys}")).warnings;
        assert!(warnings.iter().any(|warning| warning.contains(expected)), "{keys}: {warnings:?}");
    }
    assert_eq!(draw(1, "y=throughput,title=Größe ρ").warnings, [""; 0]);
}
