//! The measures that a model's theory predicts.

use crate::measure::quantity::Measure;
use crate::observe::metrics::Prediction;

/// The predictions for a setting.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Theory {
    /// Those for the setting itself.
    pub own: Vec<Prediction>,
    /// Those on the way to the next higher value of a key, which make a curve smooth: the name of the key, and a number
    /// from [`Key::values_after`](crate::plot::varied::Key::values_after).
    pub onward: Vec<(String, f64, Vec<Prediction>)>,
}

impl Theory {
    /// Returns the predictions about a group, as if it were all operations.
    pub(super) fn of(&self, group: &str) -> Theory {
        self.filter_map(&|it| {
            (it.of.as_deref() == Some(group)).then(|| Prediction::new(&it.measure, it.value))
        })
    }

    /// Returns the predictions that still hold if figures show only these types of operation.
    pub(super) fn of_types(&self, types: &[String]) -> Theory {
        self.filter_map(&|it| match &it.of {
            Some(of) if types == std::slice::from_ref(of) => Some(Prediction::new(&it.measure, it.value)),
            of => (of.is_some() || it.measure.starts_with("gauge:")).then(|| it.clone()),
        })
    }

    fn filter_map(&self, change: &dyn Fn(&Prediction) -> Option<Prediction>) -> Theory {
        let changed = |all: &[Prediction]| all.iter().filter_map(change).collect();
        let onward = self.onward.iter().map(|(key, place, all)| (key.clone(), *place, changed(all)));
        Theory { own: changed(&self.own), onward: onward.collect() }
    }

    pub(crate) fn value(&self, measure: &Measure) -> Option<f64> {
        find(&self.own, measure)
    }
}

pub(crate) fn find(predictions: &[Prediction], measure: &Measure) -> Option<f64> {
    let name = measure.to_string();
    predictions.iter().find(|it| it.of.is_none() && it.measure == name).map(|it| it.value)
}
